#include "bench/crowd/population.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "core/io/files.h"
#include "core/tls/security.h"

namespace homeport::bench {

using core::Status;
using core::Uin;

namespace {

constexpr size_t kPreparedAtOnce = 1024;
constexpr size_t kSyncedAtOnce = 64;
constexpr uint32_t kCrowdGroupsMax = 1000;
constexpr uint32_t kOnlineMax = 20'000;
constexpr uint32_t kUsersPerOnlineUser = 5;

using JobDone = std::function<void(const Status&)>;

// Runs the jobs 0 to `count` - 1, many at once. It returns only when no callback is outstanding.
Status RunJobs(router::Client* client, size_t count,
               const std::function<void(size_t, const JobDone&)>& start,
               size_t at_once = kPreparedAtOnce) {
  Status failure;
  size_t running = 0;
  const JobDone done = [&](const Status& status) {
    --running;
    if (failure.ok()) failure = status;
  };
  for (size_t next = 0; running > 0 || (next < count && failure.ok());) {
    for (; next < count && running < at_once && failure.ok(); ++next) {
      ++running;
      start(next, done);
    }
    client->Poll(std::chrono::milliseconds(10));
  }
  return failure;
}

Status CreateCrowd(const CrowdOptions& options, router::Client* client, Population* people) {
  const std::string prefix = fmt::format("crowd-{:x}-", core::RandomBits() >> 32);
  const size_t size = options.group_size;
  for (const auto kind : {core::AccountKind::kUser, core::AccountKind::kGroup}) {
    const bool is_group = kind == core::AccountKind::kGroup;
    std::vector<Uin>& uins = is_group ? people->groups : people->users;
    RETURN_IF_ERROR(RunJobs(client, uins.size(), [&](size_t i, const JobDone& done) {
      router::NewAccount account{kind, prefix + std::to_string(i), options.config.regions[0].name};
      if (is_group) account.owner = people->users[i * size];
      client->CreateAsync(account, [&, i](const auto& created) {
        if (created.ok()) uins[i] = created->uin;
        done(created.status());
      });
    }));
  }
  return RunJobs(client, people->groups.size() * size, [&](size_t i, const JobDone& done) {
    client->ChangeAsync(core::AddMember{.group = people->groups[i / size],
                                        .by = people->users[i / size * size],
                                        .user = people->users[i]},
                        [&](const auto& added) { done(added.status()); });
  });
}

std::string CrowdHeading(const CrowdOptions& options) {
  return fmt::format("cluster={},users={},group-size={}", options.config.cluster, options.users,
                     options.group_size);
}

Status LoadCrowd(const CrowdOptions& options, Population* people) {
  std::ifstream file(options.file);
  std::string heading;
  file.width(1024);
  file >> heading;
  for (auto* uins : {&people->users, &people->groups}) {
    for (Uin& uin : *uins) {
      uint64_t number = 0;
      file >> number;
      uin = Uin(number);
    }
  }
  // An editor may have put a byte order mark before the heading.
  if (file && heading.ends_with(CrowdHeading(options))) return {};
  return Status::BadRequest(fmt::format("{} does not hold a whole crowd with {}; name a new file",
                                        options.file, CrowdHeading(options)));
}

Status SaveCrowd(const CrowdOptions& options, const Population& people) {
  std::string text = CrowdHeading(options) + '\n';
  for (const auto* uins : {&people.users, &people.groups}) {
    for (const Uin uin : *uins) text += std::to_string(uin.value()) + '\n';
  }
  return core::WriteFileAtomically(std::filesystem::absolute(options.file), text);
}

// The first use of an account or a token costs several times as much as a later one.
Status UseEachUser(const Population& people, router::Client* client) {
  Status sent = RunJobs(client, people.users.size(), [&](size_t i, const JobDone& done) {
    if (!people.tokens.empty()) client->SetToken(people.tokens[i]);
    client->SendAsync(people.users[i], client->NewClientMessageId(),
                      people.users[(i + 1) % people.users.size()], false, "hello",
                      [&](const auto& message) { done(message.status()); });
  });
  client->SetToken(core::ProcessSecurity().token);
  return sent;
}

}  // namespace

Status SyncInboxes(const Population& people, size_t step, router::Client* client,
                   std::vector<std::string>* sync_tokens, const OnSynced& on_synced) {
  sync_tokens->resize((people.active + step - 1) / step);
  // Small pages keep the responses to all jobs within what a gateway buffers for one connection.
  constexpr core::SyncLimits kPage{.items_max = 100, .bytes_max = 16 << 10};
  const std::function<void(size_t, const JobDone&)> sync = [&](size_t i, const JobDone& done) {
    const Uin user = people.users[i * step];
    if (!people.tokens.empty()) client->SetToken(people.tokens[i * step]);
    client->SyncAsync(user, (*sync_tokens)[i], kPage, {}, {}, [&, i, user](const auto& page) {
      if (!page.ok()) return done(page.status());
      for (const router::SyncedMessage& message : page->messages) on_synced(user, message);
      (*sync_tokens)[i] = page->snapshot;
      page->more ? sync(i, done) : done({});
    });
  };
  return RunJobs(client, sync_tokens->size(), sync, kSyncedAtOnce);
}

core::Result<Population> PreparePopulation(const CrowdOptions& options, router::Client* client) {
  Population people;
  people.users.resize(options.users + 1);
  people.groups.resize(std::min(options.users / options.group_size, kCrowdGroupsMax));
  std::error_code unreadable;
  const bool is_new = !std::filesystem::exists(options.file, unreadable);
  RETURN_IF_ERROR(is_new ? CreateCrowd(options, client, &people) : LoadCrowd(options, &people));
  if (is_new && !options.file.empty()) RETURN_IF_ERROR(SaveCrowd(options, people));
  if (options.token_of)
    std::ranges::transform(people.users, std::back_inserter(people.tokens), options.token_of);
  if (is_new || options.token_of) RETURN_IF_ERROR(UseEachUser(people, client));

  // A WebSocket belongs to one user, so only the connected users take part.
  const bool has_sockets = options.protocol == CrowdProtocol::kWebSocket;
  people.active = has_sockets ? options.connections : options.users;
  people.groups.resize(std::min<size_t>(people.groups.size(), people.active / options.group_size));
  people.online_every = has_sockets ? 1 : std::max(kUsersPerOnlineUser, options.users / kOnlineMax);
  if (has_sockets || options.sync_share > 0) {
    RETURN_IF_ERROR(SyncInboxes(people, people.online_every, client, &people.sync_tokens,
                                [](Uin, const auto&) {}));
  }
  return people;
}

}  // namespace homeport::bench
