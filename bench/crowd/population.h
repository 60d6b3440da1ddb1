// The users and groups of the crowd benchmark.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bench/crowd/crowd_bench.h"
#include "router/client/client.h"

namespace homeport::bench {

struct Population {
  std::vector<core::Uin> users;          // The last one is the hot user.
  std::vector<core::Uin> groups;         // Group g has the users from g * group_size on.
  std::vector<std::string> tokens;       // One for each user, or none.
  uint32_t active = 0;                   // The users before this one take part in the run.
  uint32_t online_every = 1;             // The users at multiples of this sync.
  std::vector<std::string> sync_tokens;  // Of those users, in order.
};

// Creates the accounts, unless `options.file` has them, and has each new user send and receive one
// message. The users that are online then sync to the end of their inboxes.
core::Result<Population> PreparePopulation(const CrowdOptions& options, router::Client* client);

// Syncs every `step`-th user to the end of its inbox, from and into its element of `sync_tokens`.
using OnSynced = std::function<void(core::Uin reader, const router::SyncedMessage&)>;
core::Status SyncInboxes(const Population& people, size_t step, router::Client* client,
                         std::vector<std::string>* sync_tokens, const OnSynced& on_synced);

}  // namespace homeport::bench
