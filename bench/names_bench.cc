#include "bench/names_bench.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/messaging/model/handles.h"
#include "router/wire/id_source.h"

namespace homeport::bench {
namespace {

using core::Result;
using core::Status;
using core::Uin;

constexpr core::Duration kTurn = std::chrono::milliseconds(100);

double PerSecond(double count, int64_t since_ns) {
  return count / (static_cast<double>(NowNs() - since_ns) / 1e9);
}

Result<double> LookUp(router::Client& client, const std::vector<std::string>& names,
                      const NamesBenchOptions& options) {
  Status status;
  size_t found = 0;
  size_t begun = 0;
  const int64_t started_ns = NowNs();
  const int64_t until_ns = started_ns + static_cast<int64_t>(options.lookup_seconds * 1e9);
  while (status.ok() && (NowNs() < until_ns || client.in_flight() > 0)) {
    while (NowNs() < until_ns && client.in_flight() < options.in_flight) {
      client.FindHandleAsync(names[begun++ % names.size()], [&](const auto& handle) {
        if (!handle.ok()) status = handle.status();
        if (handle.ok() && *handle) ++found;  // one of another region may not be here yet
      });
    }
    client.Poll(kTurn);
  }
  while (client.in_flight() > 0) client.Poll(kTurn);
  RETURN_IF_ERROR(status);
  return PerSecond(static_cast<double>(found), started_ns);
}

}  // namespace

Result<NamesBenchResult> RunNamesBench(const NamesBenchOptions& options) {
  const uint64_t run = core::RandomBits() % 100'000'000;
  ASSIGN_OR_RETURN(const auto client, ConnectTo(options.config, options.region));
  ASSIGN_OR_RETURN(const auto users, CreateUsers(options.config, fmt::format("names-{}", run),
                                                 options.region, options.users));
  const core::RegionConfig* at = options.config.FindRegion(options.at);
  uint64_t number = 0;
  std::vector<std::string> names;
  const auto next_name = [&] {
    while (true) {
      const std::string name = fmt::format("n{}-{}", run, number++);
      const Uin partition = core::PartitionOfHandle(name, options.config.messaging.handles);
      if (at == nullptr || core::BirthIncarnation(partition) == at->incarnation) {
        return names.emplace_back(name);
      }
    }
  };
  NamesBenchResult result;
  Histogram latencies;
  Status status;
  const size_t claims = users.size() * core::kHandlesMax;
  const int64_t started_ns = NowNs();
  for (size_t begun = 0; status.ok() && result.claims < claims;) {
    for (; begun < claims && client->in_flight() < options.in_flight; ++begun) {
      client->ClaimHandleAsync(users[begun % users.size()], next_name(),
                               [&, begun_ns = NowNs()](const Result<bool>& claimed) {
                                 if (!claimed.ok()) status = claimed.status();
                                 ++result.claims;
                                 latencies.Add(NowNs() - begun_ns);
                               });
    }
    client->Poll(kTurn);
  }
  result.claims_per_s = PerSecond(static_cast<double>(result.claims), started_ns);
  while (client->in_flight() > 0) client->Poll(kTurn);
  RETURN_IF_ERROR(status);
  result.claimed = latencies.Take();
  ASSIGN_OR_RETURN(result.lookups_per_s, LookUp(*client, names, options));
  return result;
}

Result<IdsBenchResult> RunIdsBench(const IdsBenchOptions& options) {
  ASSIGN_OR_RETURN(const auto client, ConnectTo(options.config, options.region));
  IdsBenchResult result;
  uint64_t given = 0;
  const int64_t started_ns = NowNs();
  const int64_t until_ns = started_ns + static_cast<int64_t>(options.seconds * 1e9);
  while (NowNs() < until_ns) {
    ASSIGN_OR_RETURN(const router::IdBlock block,
                     client->AllocateIds(options.region, options.block));
    given += block.count;
  }
  result.ids_per_s = PerSecond(static_cast<double>(given), started_ns);

  router::IdSource ids;
  uint64_t taken = 0;
  uint64_t all = 0;
  int64_t spent_ns = 0;
  for (int blocks = 0; blocks < 20; ++blocks) {
    ASSIGN_OR_RETURN(const router::IdBlock block,
                     client->AllocateIds(options.region, core::kIdsMax));
    ids.Add(core::SteadyNow(), block);
    const int64_t begun_ns = NowNs();
    while (const std::optional<uint64_t> id = ids.Next()) {
      all ^= *id;
      ++taken;
    }
    spent_ns += NowNs() - begun_ns;
  }
  [[maybe_unused]] const volatile uint64_t used = all;  // so that nothing is left out
  result.from_block_per_s = static_cast<double>(taken) / (static_cast<double>(spent_ns) / 1e9);
  return result;
}

}  // namespace homeport::bench
