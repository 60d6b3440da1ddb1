#include "router/overload/priority.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <array>
#include <type_traits>
#include <variant>

#include "core/messaging/values/revocation.h"

namespace homeport::router {
namespace {

template <class One, class... Kinds>
concept AnyOf = (std::is_same_v<One, Kinds> || ...);

// There is no overload for an arbitrary read, so a new one must be given a class.
struct Classifier {
  template <core::DeclaredCommand One>
  Priority operator()(const One& command) const {
    Priority priority{.request_class = ClassOf(command), .is_command = true};
    if constexpr (core::AccountCommand<One>) priority.account = core::AccountOf(command);
    return priority;
  }
  Priority operator()(const core::ChangeCommand& command) const {
    return std::visit(*this, command);
  }

  template <class One>
  static RequestClass ClassOf(const One&) {
    return One::Traits::kIssuer == core::Issuer::kOperator ? RequestClass::kOperator
                                                           : RequestClass::kSend;
  }
  static RequestClass ClassOf(const core::SendMessage& send) {
    return send.to_group ? RequestClass::kGroupSend : RequestClass::kSend;
  }
  static RequestClass ClassOf(const core::MarkRead&) { return RequestClass::kSync; }
  // The holder of a stolen token must not be able to delay its revocation.
  static RequestClass ClassOf(const core::PutRecord& put) {
    return put.table == core::kRevocationTable ? RequestClass::kOperator : RequestClass::kSend;
  }

  // Clients and other regions use the first three as heartbeats.
  Priority operator()(
      const AnyOf<HelloRequest, StatusRequest, QueueGroupsRequest, CancelRequest, DigestRequest,
                  AddQueueGroupRequest, DrainQueueGroupRequest, JournalRequest, RelayEntriesRequest,
                  ConflictsRequest> auto&) const {
    return {RequestClass::kOperator};
  }
  Priority operator()(const AnyOf<SyncRequest, RecordsRequest> auto& sync) const {
    return {sync.snapshot.empty() ? RequestClass::kBulk : RequestClass::kSync, sync.user};
  }
  Priority operator()(const AnyOf<AwaitNewsRequest, ReadRecordRequest, ConversationsRequest,
                                  HistoryRequest, GroupsRequest> auto& read) const {
    return {RequestClass::kSync, read.user};
  }
  Priority operator()(const AnyOf<AwaitSequencedRequest, MembersRequest> auto& read) const {
    return {RequestClass::kSync, read.group};
  }
  Priority operator()(const ShowRequest& read) const { return {RequestClass::kSync, read.uin}; }
  Priority operator()(const HandlesOfRequest& read) const {
    return {RequestClass::kSync, read.owner};
  }
  Priority operator()(const AnyOf<ResolveRequest, FindHandleRequest, FeedRequest> auto&) const {
    return {RequestClass::kSync};
  }
  Priority operator()(const AnyOf<TypingRequest, SignalsRequest> auto& signal) const {
    return {RequestClass::kGroupSend, signal.subject()};
  }
  Priority operator()(const ExportRequest& read) const { return {RequestClass::kBulk, read.user}; }
  Priority operator()(const ListRequest&) const { return {RequestClass::kBulk}; }
};

}  // namespace

std::string_view NameOfClass(RequestClass of) {
  static constexpr std::array<std::string_view, kRequestClasses> kNames = {
      "operator", "sync", "send", "group_send", "bulk"};
  return kNames.at(static_cast<size_t>(of));
}

Priority PriorityOf(const RequestBody& request, std::string_view token, bool is_bulk) {
  Priority priority = std::visit(Classifier(), request);
  if (is_bulk && priority.request_class != RequestClass::kOperator) {
    priority.request_class = RequestClass::kBulk;
  }
  if (priority.account == core::Uin()) return priority;
  priority.sender = XXH3_64bits_withSeed(token.data(), token.size(), priority.account.value());
  return priority;
}

int AdmissionLevel::RankOf(const Priority& priority, uint64_t otherwise) const {
  const uint64_t seed = priority.account != core::Uin() ? priority.account.value() : otherwise;
  const uint64_t hash = XXH3_64bits_withSeed(nullptr, 0, seed);
  return static_cast<int>(priority.request_class) * kRanksPerClass +
         static_cast<int>((hash + rotation) % kRanksPerClass);
}

// The message is how the class travels, also through older relays, so it must not change.
const core::Status& ShedError(RequestClass of) {
  static const auto* const errors = [] {
    auto* const made = new std::array<core::Status, kRequestClasses>;  // Threads may outlive main.
    for (size_t i = 0; i < made->size(); ++i) {
      made->at(i) = core::Status::Overloaded(
          kRetryShedAfter.count(),
          fmt::format("the region is overloaded and has shed this {} request; try again later",
                      NameOfClass(static_cast<RequestClass>(i))));
    }
    return made;
  }();
  return errors->at(static_cast<size_t>(of));
}

std::optional<RequestClass> ShedClassOf(const core::Status& status) {
  for (int i = 0; i < kRequestClasses && status.code() == core::Code::kOverloaded; ++i) {
    const auto one = static_cast<RequestClass>(i);
    if (status.message() == ShedError(one).message()) return one;
  }
  return std::nullopt;
}

core::Status OverloadedAfterResend() {
  return core::Status::Unavailable(
      "the region is overloaded, and whether an earlier attempt was carried out is unknown; retry "
      "with the same client message id");
}

}  // namespace homeport::router
