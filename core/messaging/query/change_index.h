// ChangeIndex finds the users of one group whose membership has changed lately, so that a post to
// a large group reads only their histories.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/messaging/query/member_history.h"

namespace homeport::core {

class ChangeIndex {
 public:
  void Note(Uin user, const MemberHistory& history) {
    GroupMoment& last = last_[user];
    by_time_.erase({last.at_us, user});
    by_position_.erase({last.group_seq, user});
    last = {EndOfMs(history.awaited.since_ms), 0};
    for (const MemberChange& change : history.changes) {
      last.at_us = std::max(last.at_us, change.is_pending ? INT64_MAX : change.at_us);
      last.group_seq = std::max(last.group_seq, change.after_seq);
    }
    by_time_.emplace(last.at_us, user);
    by_position_.emplace(last.group_seq, user);
  }

  // Returns the users with a change that is pending, is later than `post`, or was learned after it.
  std::set<Uin> Since(const GroupMoment& post) const {
    std::set<Uin> users;
    for (auto at = by_time_.upper_bound({post.at_us, Uin(UINT64_MAX)}); at != by_time_.end();
         ++at) {
      users.insert(at->second);
    }
    for (auto at = by_position_.lower_bound({post.group_seq, Uin()}); at != by_position_.end();
         ++at) {
      users.insert(at->second);
    }
    return users;
  }

  // Whether the stored histories have been noted. Those that are written are always noted.
  bool has_stored = false;

 private:
  std::map<Uin, GroupMoment> last_;
  std::set<std::pair<int64_t, Uin>> by_time_;
  std::set<std::pair<uint64_t, Uin>> by_position_;
};

}  // namespace homeport::core
