#include "daemon/node/record_store.h"

#include <fmt/format.h>

#include <utility>

namespace homeport::router {

using core::Result;
using core::Status;
using Record = RecordStore::Record;

namespace {

class RecordEdit : public coordination::RecordChange {
 public:
  RecordEdit(const std::string& key, const RecordStore::Edit& edit, std::optional<Record> if_absent)
      : RecordChange({key}, coordination::NewToken()),
        key_(key),
        edit_(edit),
        if_absent_(std::move(if_absent)) {}
  const Record& record() const { return record_; }

 private:
  Decision Decide(const Rows& rows) override {
    const auto row = rows.find(key_);
    Result<Record> next =
        Status::Unavailable("the region has no record yet, because its first node has not started");
    if (row != rows.end()) {
      next = replicator::DecodeRegionRecord(row->second.value);
      if (next.ok() && if_absent_) {
        record_ = std::move(next).value();
        return std::monostate();
      }
      if (next.ok()) next = edit_(std::move(next).value());
    } else if (if_absent_) {
      next = *if_absent_;
    }
    if (!next.ok()) return next.status();
    record_ = std::move(next).value();
    ++record_.version;
    return std::vector{
        coordination::WriteTerm(rows, key_, replicator::EncodeRegionRecord(record_))};
  }

  const std::string key_;
  const RecordStore::Edit& edit_;
  const std::optional<Record> if_absent_;
  Record record_;
};

}  // namespace

Result<std::unique_ptr<RecordStore>> RecordStore::Open(core::Context& context,
                                                       const core::ClusterConfig& config,
                                                       const core::RegionConfig& region,
                                                       core::Duration timeout) {
  if (region.nodes.empty()) {
    return Status::BadRequest(fmt::format(
        "region {} is one daemon and has no nodes; docs/internals/nodes.md says how to convert it",
        region.name));
  }
  ASSIGN_OR_RETURN(auto client, coordination::OpenStore(context, config.cluster, region.store));
  return std::unique_ptr<RecordStore>(new RecordStore(std::move(client), region, timeout));
}

RecordStore::RecordStore(std::unique_ptr<coordination::CoordinationClient> client,
                         const core::RegionConfig& region, core::Duration timeout)
    : store_(std::move(client)),
      region_(region.name),
      key_(fmt::format("regions/{:05}", region.incarnation.value())),
      timeout_(timeout) {}

Status RecordStore::Named(const Status& failure) const {
  return Status::Unavailable(
      fmt::format("the regional store of {} cannot be used: {}", region_, failure.message()));
}

Result<std::optional<Record>> RecordStore::Read() {
  const auto found = store_.AskFor<coordination::Rows>(coordination::Get{key_}, timeout_);
  if (!found.ok()) return Named(found.status());
  if (found->rows.empty()) return std::optional<Record>();
  ASSIGN_OR_RETURN(Record record, replicator::DecodeRegionRecord(found->rows[0].value));
  return std::optional(std::move(record));
}

Result<Record> RecordStore::Create(Record record) {
  return Write(nullptr, std::move(record));
}

Result<Record> RecordStore::Change(const Edit& edit) {
  return Write(edit, std::nullopt);
}

Result<Record> RecordStore::Write(const Edit& edit, std::optional<Record> if_absent) {
  RecordEdit change(key_, edit, std::move(if_absent));
  const Status written = store_.Run(change, timeout_);
  if (written.ok()) return change.record();
  return change.decided_against() ? written : Named(written);
}

replicator::NodeEntry EntryOf(const core::NodeConfig& node) {
  return {replicator::NodeNumber(node.number), node.zone, node.gateway, node.api, node.http};
}

}  // namespace homeport::router
