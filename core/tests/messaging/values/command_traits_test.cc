#include "core/messaging/values/command_traits.h"

#include <gtest/gtest.h>

#include <variant>

#include "core/config/config.h"
#include "core/messaging/values/commands.h"

namespace homeport::core {
namespace {

struct Undeclared {
  Uin user;
};
struct DeclaredAsSomethingElse {
  using Traits = int;
};
// The names of its fields suggest the opposite of what it declares.
struct Misleading {
  Uin group;
  Uin user;
  ClientMessageId once;
  ClientMessageId key;
  using Traits = CommandTraits<OnAccount<&Misleading::user>, ByUser<&Misleading::group>,
                               OncePerKey<&Misleading::key>, Issuer::kOperator>;
};

TEST(CommandTraitsTest, AVariantWithAnUndeclaredCommandFailsTheCompileTimeCheck) {
  EXPECT_TRUE((kAllCommandsDeclared<std::variant<SendMessage, Misleading>>));
  EXPECT_FALSE((kAllCommandsDeclared<std::variant<SendMessage, Undeclared>>));
  EXPECT_FALSE((kAllCommandsDeclared<std::variant<SendMessage, DeclaredAsSomethingElse>>));
}

TEST(CommandTraitsTest, TheDeclarationDecidesAndNotTheNamesOfFields) {
  const Misleading command{Uin(1), Uin(2), ClientMessageId(3), ClientMessageId(4)};
  EXPECT_EQ(AccountOf(command), Uin(2));
  EXPECT_EQ(ActorOf(command), Uin(1));
  EXPECT_EQ(IdempotencyKeyOf(command), ClientMessageId(4));
  EXPECT_FALSE(ActsOnOwnAccount<Misleading>());
  EXPECT_TRUE(ActsOnOwnAccount<SetProfile>());
}

TEST(CommandTraitsTest, EachKindOfSubjectSelectsItsShard) {
  constexpr uint16_t kShardCount = 64;
  const Uin group(1001);
  const Uin user(2002);
  ASSERT_NE(ShardOf(group, kShardCount), ShardOf(user, kShardCount));
  EXPECT_EQ(ShardOfCommand(JoinGroup{group, user}, kShardCount), ShardOf(group, kShardCount));
  EXPECT_EQ(ShardOfCommand(ReserveHandle{group, user, "name"}, kShardCount),
            ShardOf(group, kShardCount));
  EXPECT_EQ(ShardOfCommand(ClaimName{AccountKind::kUser, "name", user}, kShardCount),
            ShardOfName("name", kShardCount));
  EXPECT_EQ(ShardOfCommand(AllocateIds{1, ShardId(67)}, kShardCount), ShardId(3));
  EXPECT_EQ(ShardOfCommand(WriteJournal{}, kShardCount), ShardId(0));
}

}  // namespace
}  // namespace homeport::core
