#include "coordination/backends/store_access.h"

#include <fmt/format.h>

#include <variant>

namespace homeport::coordination {
namespace {

bool OnlyReads(const Request& request) {
  return std::holds_alternative<Get>(request) || std::holds_alternative<List>(request) ||
         std::holds_alternative<Watch>(request) || std::holds_alternative<AskStatus>(request);
}

}  // namespace

core::Status CheckAccess(const std::string& region, const core::PeerIdentity& peer,
                         const Request& request) {
  using core::Role;
  // The global store records failovers. A regional one records drained nodes and blocked zones.
  const Role least = OnlyReads(request) ? Role::kViewer
                     : region.empty()   ? Role::kAdmin
                                        : Role::kOperator;
  const bool is_own_node = peer.role == Role::kNode && (region.empty() || peer.region == region);
  if (is_own_node || peer.IsAtLeast(least)) return {};
  return core::Status::BadRequest(
      fmt::format("the coordination store refuses {}: this needs the role {}",
                  core::FormatIdentity(peer), core::RoleName(least)));
}

std::string DescribeRequest(const Request& request) {
  if (OnlyReads(request)) return "read the store";
  const auto* change = std::get_if<CompareAndSet>(&request);
  if (change == nullptr) return "change a lease";
  std::string text = "write";
  for (const Term& term : change->terms) {
    if (term.write) text += ' ' + term.key;
  }
  return text;
}

}  // namespace homeport::coordination
