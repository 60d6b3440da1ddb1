// How `sync` and `chat` tell a user what was acknowledged but not delivered.
#pragma once

#include <fmt/format.h>

#include <string>

#include "cli/common/output.h"
#include "core/ids.h"
#include "core/messaging/values/undelivered.h"

namespace homeport::cli {

// Prints the notice as one line on stderr.
inline void SayUndelivered(const core::Undelivered& notice) {
  std::string what = "a contact request";
  if (notice.message != core::MessageId()) {
    what = fmt::format("{}message {}", notice.revision != core::Stamp() ? "an edit of " : "",
                       notice.message.value());
  }
  Say(fmt::format("{} was not delivered to {}: {}", what, notice.to.value(),
                  core::ReasonName(notice.reason)));
}

}  // namespace homeport::cli
