#include "daemon/coordination/seed.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

#include "coordination/backends/blocking.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/json.h"

namespace homeport::router {
namespace {

constexpr int kSeedVersion = 1;
constexpr std::chrono::seconds kSeedCallTimeout{2};
constexpr std::chrono::milliseconds kSeedAgainAfter{200};

}  // namespace

std::string EncodeSeed(const Seed& seed) {
  core::Json rows = core::Json::object();
  for (const auto& [key, value] : seed.rows) rows[key] = core::Base64(value);
  return core::ToText({{"version", kSeedVersion}, {"cluster", seed.cluster}, {"rows", rows}});
}

core::Result<Seed> ReadSeed(const std::string& file, const core::ClusterConfig& config) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadFile(file));
  const core::Status damaged =
      core::Status::Corrupt(file + " is damaged; restore the backup again");
  Seed seed;
  try {
    const core::Json json = core::Json::parse(text);
    if (json.at("version") != kSeedVersion) return damaged;
    seed.cluster = json.at("cluster");
    for (const auto& row : json.at("rows").items()) {
      auto value = core::FromBase64(row.value().get<std::string>());
      if (!value) return damaged;
      seed.rows[row.key()] = std::move(*value);
    }
  } catch (const core::Json::exception&) {
    return damaged;
  }
  if (seed.cluster == config.cluster) return seed;
  return core::Status::BadRequest(fmt::format("{} belongs to cluster {}, but this is cluster {}",
                                              file, seed.cluster, config.cluster));
}

core::Status SeedCoordination(core::Context& context, const core::ClusterConfig& config,
                              const core::RegionConfig& region, const std::atomic<bool>& stop) {
  const std::string file = config.DirectoryOf(region) + '/' + kSeedFile;
  if (!core::Exists(file)) return {};
  ASSIGN_OR_RETURN(const Seed seed, ReadSeed(file, config));
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  std::string logged;
  for (auto row = seed.rows.begin(); row != seed.rows.end();) {
    if (stop) return {};
    // The comparison fails if another region has written the row, which is just as good.
    const coordination::CompareAndSet write{
        coordination::NewToken(), {{row->first, {}, coordination::Write{row->second, {}}}}};
    const core::Status written =
        store.AskFor<coordination::Compared>(write, kSeedCallTimeout).status();
    if (written.ok()) {
      ++row;
      continue;
    }
    if (std::exchange(logged, written.message()) != logged) {
      core::LogWarn("seed_waits", {{"why", logged}});
    }
    std::this_thread::sleep_for(kSeedAgainAfter);
  }
  if (std::remove(file.c_str()) != 0) return core::Status::Io("cannot remove " + file);
  core::LogInfo("coordination_seeded", {{"rows", std::to_string(seed.rows.size())}});
  return {};
}

}  // namespace homeport::router
