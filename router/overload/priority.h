// The order in which an overloaded server sheds requests. Pure and thread safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "router/wire/wire.h"

namespace homeport::router {

// From the highest to the lowest. The numbers are part of the protocol.
enum class RequestClass : uint8_t { kOperator, kSync, kSend, kGroupSend, kBulk };
inline constexpr int kRequestClasses = 5;
std::string_view NameOfClass(RequestClass of);

// A request's rank is its class times kRanksPerClass, plus a hash of its account.
inline constexpr int kRanksPerClass = 1024;
inline constexpr int kRanks = kRequestClasses * kRanksPerClass;

struct Priority {
  RequestClass request_class = RequestClass::kOperator;
  core::Uin account = {};  // The account whose shard serves the request, or 0 if it names none.
  // Whose share the request counts against, or 0. PriorityOf hashes the account and the token, so
  // that nobody can use up another user's share by naming that user.
  uint64_t sender = 0;
  bool is_command = false;
};

// `is_bulk` lowers any class but the operators' to kBulk.
Priority PriorityOf(const RequestBody& request, std::string_view token = {}, bool is_bulk = false);

// What a server tells its callers while it sheds load.
struct AdmissionLevel {
  uint16_t level = kRanks;  // Requests with a rank below this are admitted.
  uint16_t rotation = 0;    // It is added to each hash, so that users take turns.
  // The level holds for the accounts in the same shard, of this many, as the request's account.
  uint16_t shards = 1;

  // `otherwise` takes the place of the account if the request names none.
  int RankOf(const Priority& priority, uint64_t otherwise = 0) const;
  bool operator==(const AdmissionLevel&) const = default;
};

// Clients of the first release wait at most this long, whatever they are told.
inline constexpr std::chrono::milliseconds kRetryShedAfter{1000};

// Returns the kOverloaded error for a request that is shed, and the class that such an error names.
const core::Status& ShedError(RequestClass of);
std::optional<RequestClass> ShedClassOf(const core::Status& status);
// Replaces kOverloaded, which promises that nothing happened, if an earlier copy may have run.
core::Status OverloadedAfterResend();

}  // namespace homeport::router
