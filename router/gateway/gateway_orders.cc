// What operators order, and what only they and other regions may ask for.
#include "router/gateway/gateway_impl.h"

#include <utility>

#include "core/check.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/query/queries.h"

namespace homeport::router {

using core::Instant;
using core::Status;
using replicator::Ticket;

void Gateway::Impl::Answer(const Origin& origin, const AddQueueGroupRequest& request) {
  out->orders.push_back(quorum_queue::AddGroupOrder{
      TicketOf(origin), quorum_queue::GroupId(request.group), request.endpoints});
}

void Gateway::Impl::Answer(const Origin& origin, const DrainQueueGroupRequest& request) {
  out->orders.push_back(
      quorum_queue::DrainGroupOrder{TicketOf(origin), quorum_queue::GroupId(request.group)});
}

uint64_t Gateway::Impl::TicketOf(const Origin& origin) {
  orders.emplace(next_ticket, origin);
  repeats.Wait(origin);
  return next_ticket++;
}

void Gateway::OnOrderDone(Instant now, const quorum_queue::OrderDone& done, GatewayOutput* out) {
  Impl& self = *impl_;
  self.Begin(now, out);
  const auto at = self.orders.find(done.ticket);
  CHECK(at != self.orders.end(), "an order is done once", done.ticket);
  const Impl::Origin origin = at->second;
  self.orders.erase(at);
  self.Release(origin, done.status.ok()
                           ? ResponseBody(GroupOrderResult{done.group.value(), done.changed})
                           : ResponseBody(done.status));
}

void Gateway::KeepRecord(Instant now, core::JournalRecord record, GatewayOutput* out) {
  impl_->Begin(now, out);
  impl_->Execute(core::WriteJournal{std::move(record)});
}

// ---- what only operators, and other regions, may read

void Gateway::Impl::Answer(const Origin& origin, const JournalRequest& request) {
  std::optional<core::JournalPlace> next;
  JournalPage page{core::ListJournal(*store, request.after, &next)};
  page.more = next.has_value();
  ReplyOnce(origin, page);
}

void Gateway::Impl::Answer(const Origin& origin, const ConflictsRequest& request) {
  ConflictsPage page;
  page.conflicts = core::ListConflicts(*store, options.config.shards, request.after, &page.next);
  for (core::ListedConflict& conflict : page.conflicts) {
    if (may_read_bodies) break;
    conflict.old.value.clear();
    if (conflict.now) conflict.now->value.clear();
  }
  ReplyOnce(origin, page);
}

void Gateway::Impl::Answer(const Origin& origin, const RelayEntriesRequest& request) {
  if (relay_reads.size() >= options.relay_reads_max) {
    return Reply(origin, Status::Overloaded(100, "too many entries are being read; try again"));
  }
  const Ticket ticket(next_ticket++);
  relay_reads.emplace(ticket, origin);
  repeats.Wait(origin);
  out->relay_reads.push_back({ticket, request.stream, request.from});
}

void Gateway::OnRelayRead(Instant now, Ticket ticket, RelayEntriesAnswer entries,
                          GatewayOutput* out) {
  Impl& self = *impl_;
  self.Begin(now, out);
  const auto at = self.relay_reads.find(ticket);
  CHECK(at != self.relay_reads.end(), "the relay log is read once", ticket);
  const Impl::Origin origin = at->second;
  self.relay_reads.erase(at);
  self.ReleaseOnce(origin, std::move(entries));
}

}  // namespace homeport::router
