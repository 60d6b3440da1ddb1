#include "cli/messaging/irc.h"

#include <xxhash.h>

#include "core/check.h"

namespace homeport::cli {

void IrcImport::Line(std::string_view line, std::vector<IrcAction>* actions) {
  ++counts_.lines;
  const IrcLine parsed = ParseIrcLine(line);
  switch (parsed.kind) {
    case IrcLine::Kind::kMessage:
      return Post(UserOf(parsed.nick, actions), parsed.text, actions);
    case IrcLine::Kind::kJoin:
      return Join(UserOf(parsed.nick, actions), actions);
    case IrcLine::Kind::kLeave:
      return Leave(UserOf(parsed.nick, actions), actions);
    case IrcLine::Kind::kRename:
      return Rename(UserOf(parsed.nick, actions), parsed.text, actions);
    case IrcLine::Kind::kOther:
      ++counts_.skipped;
      return;
  }
}

size_t IrcImport::UserOf(std::string_view nick, std::vector<IrcAction>* actions) {
  const auto known = user_of_.find(nick);
  if (known != user_of_.end()) return known->second;
  const size_t user = users_.size();
  users_.push_back({std::string(nick), std::string(nick), earlier_.contains(nick)});
  user_of_.emplace(nick, user);
  ++counts_.users;
  actions->push_back({IrcAction::Kind::kCreateUser, user, {}});
  return user;
}

void IrcImport::Rename(size_t user, std::string_view nick, std::vector<IrcAction>* actions) {
  const size_t known = user_of_.try_emplace(std::string(nick), user).first->second;
  // Somebody who came back while its old connection still had its nick, and has it again.
  if (known != user) {
    const bool was_member = users_[user].member;
    Leave(user, actions);
    if (was_member) Join(known, actions);
  }
  if (users_[known].nick == nick) return;
  users_[known].nick = nick;
  ++counts_.renames;
  actions->push_back({IrcAction::Kind::kRename, known, nick});
}

void IrcImport::Join(size_t user, std::vector<IrcAction>* actions) {
  if (users_[user].member) return;
  users_[user].member = true;
  ++member_count_;
  ++counts_.joins;
  actions->push_back({IrcAction::Kind::kJoin, user, {}});
}

void IrcImport::Leave(size_t user, std::vector<IrcAction>* actions) {
  // Also of somebody who is no member as far as we know: a run that is repeated knows none of those
  // who were there before it. To leave twice changes nothing.
  actions->push_back({IrcAction::Kind::kLeave, user, {}});
  if (!users_[user].member) return;
  users_[user].member = false;
  CHECK(member_count_ > 0, "whoever leaves was counted");
  --member_count_;
  ++counts_.leaves;
}

void IrcImport::Post(size_t user, std::string_view text, std::vector<IrcAction>* actions) {
  Join(user, actions);
  ++counts_.messages;
  counts_.deliveries += member_count_ - 1;
  actions->push_back({IrcAction::Kind::kPost, user, text});
}

size_t HomeOfNick(std::string_view nick, size_t homes) {
  CHECK(homes > 0, "a nick needs a home");
  return XXH3_64bits(nick.data(), nick.size()) % homes;
}

}  // namespace homeport::cli
