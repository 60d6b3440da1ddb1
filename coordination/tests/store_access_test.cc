#include "coordination/backends/store_access.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace homeport::coordination {
namespace {

using core::Role;

// Returns each request with the right that it needs.
std::vector<std::pair<Request, std::string>> RequestsAndRights() {
  return {{Get{}, "read"},        {List{}, "read"},           {Watch{}, "read"},
          {AskStatus{}, "read"},  {CompareAndSet{}, "write"}, {GrantLease{}, "write"},
          {KeepAlive{}, "write"}, {EndLease{}, "write"}};
}

TEST(StoreAccessTest, TheTableHasEveryRequest) {
  std::set<size_t> seen;
  for (const auto& row : RequestsAndRights()) seen.insert(row.first.index());
  EXPECT_EQ(seen.size(), std::variant_size_v<Request>);
}

TEST(StoreAccessTest, EachRoleAndRegionHasExactlyItsRights) {
  struct Holder {
    Role role;
    std::string region;
    std::string at_global_store;
    std::string at_store_of_sh;
  };
  const std::vector<Holder> holders = {{Role::kNode, "sh", "read write", "read write"},
                                       {Role::kNode, "hk", "read write", ""},
                                       {Role::kViewer, "", "read", "read"},
                                       {Role::kOperator, "", "read", "read write"},
                                       {Role::kAdmin, "", "read write", "read write"},
                                       {Role::kGateway, "sh", "", ""},
                                       {Role::kReplica, "sh", "", ""},
                                       {Role::kCoordinator, "sh", "", ""},
                                       {Role::kCoordinator, "", "", ""},
                                       {Role::kWriter, "sh", "", ""},
                                       {Role::kReader, "sh", "", ""},
                                       {Role::kService, "", "", ""}};
  // A refusal is not kRefused, because callers would take that for a lost lease.
  const auto code_for = [](const std::string& held, const std::string& needed) {
    return held.find(needed) != std::string::npos ? core::Code::kOk : core::Code::kBadRequest;
  };
  for (const Holder& holder : holders) {
    const core::PeerIdentity peer{"feed", holder.region, holder.role, "one"};
    SCOPED_TRACE(core::FormatIdentity(peer));
    for (const auto& [request, right] : RequestsAndRights()) {
      EXPECT_EQ(CheckAccess("", peer, request).code(), code_for(holder.at_global_store, right))
          << "request " << request.index();
      EXPECT_EQ(CheckAccess("sh", peer, request).code(), code_for(holder.at_store_of_sh, right))
          << "request " << request.index();
    }
  }
}

TEST(StoreAccessTest, ADescriptionNamesTheWrittenKeysButNoValue) {
  CompareAndSet change;
  change.terms.resize(2);
  change.terms[0].key = "compared";
  change.terms[1].key = "written";
  change.terms[1].write.emplace().value = "a value";
  EXPECT_EQ(DescribeRequest(Request(change)), "write written");
}

}  // namespace
}  // namespace homeport::coordination
