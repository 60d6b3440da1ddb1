// What is answered from the region's own copy: at once, but for a digest, which reads a whole
// shard.
#include "router/gateway/gateway_impl.h"

#include <utility>

#include "core/check.h"
#include "core/config/membership.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
#include "router/gateway/dead_regions.h"

namespace homeport::router {

using core::AccountKind;
using core::Instant;
using core::ShardId;
using core::Status;
using core::Uin;
using replicator::Ticket;

void Gateway::Impl::Answer(const Origin& origin, const HelloRequest&) {
  HelloAnswer hello;
  hello.cluster = options.config.cluster;
  hello.region = options.region;
  hello.incarnation = self;
  hello.shards = options.config.shards;
  hello.pid = options.pid;
  for (const core::RegionConfig& known : options.config.regions) {
    hello.regions.push_back(
        {known.name, known.incarnation, known.gateway, options.config.NodesSeenFrom("", known)});
  }
  // Clients find an account's home by the incarnation in its id, so they must know these too. Every
  // response tells them that these are dead, and any live address will do until then.
  for (const core::RegionConfig& gone : options.config.removed) {
    if (core::WasAbandoned(gone)) continue;
    hello.regions.push_back(
        {gone.name, gone.incarnation, options.config.FindRegion(self)->gateway});
  }
  region->AddNodes(&hello);
  Reply(origin, hello);
}

// "There is none" is said about what is homed here only when all of it is here.
void Gateway::Impl::Answer(const Origin& origin, const ResolveRequest& request) {
  ResolvedAnswer answer = reads.Resolve(request);
  const Uin bound = answer.bound;
  if (bound != Uin() && core::BirthIncarnation(bound) == self) {
    if (Status refused = admission.CheckReady(bound); !refused.ok()) return Reply(origin, refused);
  } else if (!answer.account && bound == Uin() &&
             directory.NameServedHere(request.name).code() != core::Code::kMoved) {
    const ShardId shard = core::ShardOfName(request.name, options.config.shards);
    if (Status refused = admission.CheckReady(shard); !refused.ok()) return Reply(origin, refused);
  }
  Reply(origin, std::move(answer));
}

void Gateway::Impl::Answer(const Origin& origin, const ShowRequest& request) {
  ResolvedAnswer answer = reads.Show(request);
  if (!answer.account) {
    // Whoever asks may know of a takeover that made this region responsible a moment ago.
    states.Forget();
    Begin(now, out);
    if (Status refused = admission.CheckKnowsAll(request.uin); !refused.ok())
      return Reply(origin, refused);
  }
  Reply(origin, std::move(answer));
}

// A list says what there is not, too: it waits until a store that starts has come up to what it
// had acknowledged.
void Gateway::Impl::Answer(const Origin& origin, const ListRequest& request) {
  if (Status refused = admission.CheckShard(request.shard); !refused.ok())
    return Reply(origin, refused);
  if (Status refused = admission.CheckReady(request.shard); !refused.ok())
    return Reply(origin, refused);
  ReplyOnce(origin, reads.List(request));
}

void Gateway::Impl::Answer(const Origin& origin, const MembersRequest& request) {
  if (Status refused = admission.CheckReady(request.group); !refused.ok())
    return Reply(origin, refused);
  ReplyOnce(origin, reads.Members(request));
}

// A copy that has the version that is asked for is as good as the home's.
void Gateway::Impl::Answer(const Origin& origin, const ReadRecordRequest& request) {
  if (request.level == ReadLevel::kLatest) {
    const Status refused = admission.Serves(request.user, AccountKind::kUser, "user");
    if (!refused.ok()) return Reply(origin, refused);
    // Only the lease shows that no other region has taken over, which a read index cannot.
    const bool has_nodes = !options.config.FindRegion(self)->nodes.empty();
    if (has_nodes && options.config.coordination.fence == core::Fence::kLease) {
      if (Status late = region->AcceptsWrites(); !late.ok()) return Reply(origin, late);
    }
  }
  const auto read =
      core::ReadRecord(*store, options.config.shards, request.user, request.table, request.key);
  if (!read.ok()) return Reply(origin, read.status());
  if (request.level == ReadLevel::kCritical && read->version < request.at_least) {
    const Status refused = admission.Serves(request.user, AccountKind::kUser, "user");
    if (!refused.ok()) return Reply(origin, refused);
    return Reply(origin,
                 Status::BadRequest("the record's home region knows no such version of it"));
  }
  ReplyOnce(origin, *read);
}

// ---- names

void Gateway::Impl::Answer(const Origin& origin, const FindHandleRequest& request) {
  const core::HandleOptions& names = options.config.messaging.handles;
  const std::string folded = admission.Folded(request.name);
  if (request.latest) {
    if (Status refused = admission.ServesLatest(core::PartitionOfHandle(folded, names));
        !refused.ok()) {
      return Reply(origin, refused);
    }
  }
  HandleAnswer answer{core::FindHandle(*store, options.config.shards, names, folded), folded};
  if (request.latest && !answer.handle) {
    // Whoever asks may be about to create an account that is to have it.
    const auto allowed = core::CheckHandle(request.name, names.rules);
    if (!allowed.ok()) return Reply(origin, allowed.status());
  }
  Reply(origin, answer);
}

void Gateway::Impl::Answer(const Origin& origin, const HandlesOfRequest& request) {
  if (request.latest) {
    if (Status refused = admission.ServesLatest(request.owner); !refused.ok()) {
      return Reply(origin, refused);
    }
  } else if (lease && lease->user != Uin()) {
    // No intent tells the home of a group's owner about the group's handles, so only the group's
    // home is sure to have the owner's changes.
    const auto group = core::FindAccount(*store, options.config.shards, request.owner);
    if (group && !group->is_deleted && group->owner == lease->user &&
        admission.CheckKnowsMembers(request.owner).ok()) {
      const Status served = directory.ServedHere(request.owner);
      if (!served.ok()) return Reply(origin, served);
    }
  }
  Reply(origin, core::HandlesOf(*store, options.config.shards, request.owner));
}

// ---- for operators and tests

void Gateway::Impl::Answer(const Origin& origin, const StatusRequest&) {
  ReplyOnce(origin, Report());
}

void Gateway::Impl::Answer(const Origin& origin, const QueueGroupsRequest&) {
  Reply(origin, region->QueueGroups());
}

RegionReport Gateway::Impl::Report() const {
  replicator::RegionStatus status = region->Status();
  EndAtCuts(states.takeovers(), now, &status);
  RegionReport report = ReportOf(status, self, *store, now);
  report.region = options.region;
  report.pid = options.pid;
  report.ready = region->ready();
  report.writes_refused = region->AcceptsWrites().message();
  report.problems = region->Problems(status);
  if (!report.problems.empty() && report.problems.front().stops_writes) {
    report.writes_refused = report.problems.front().detail;
  }
  report.states = states.all();
  report.takeovers = states.takeovers();
  region->AddNodes(&report);
  return report;
}

void Gateway::Impl::Answer(const Origin& origin, const DigestRequest& request) {
  if (Status refused = admission.CheckShard(request.shard); !refused.ok())
    return Reply(origin, refused);
  if (digests.size() >= options.digests_max) {
    return Reply(origin,
                 Status::Overloaded(1000, "too many digests are being computed; try again"));
  }
  const Ticket ticket(next_ticket++);
  digests.emplace(ticket, origin);
  repeats.Wait(origin);
  out->digests.push_back({ticket, request.shard});
}

void Gateway::OnDigest(Instant now, Ticket ticket, std::vector<core::TableDigest> tables,
                       GatewayOutput* out) {
  Impl& self = *impl_;
  self.Begin(now, out);
  const auto at = self.digests.find(ticket);
  CHECK(at != self.digests.end(), "a digest is computed once", ticket);
  const Impl::Origin origin = at->second;
  self.digests.erase(at);
  self.ReleaseOnce(origin, DigestAnswer{std::move(tables)});
}

}  // namespace homeport::router
