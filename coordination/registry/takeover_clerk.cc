#include "coordination/registry/takeover_clerk.h"

#include <algorithm>
#include <utility>

namespace homeport::coordination {

using core::Duration;
using core::Instant;

namespace {

// For the tries of one change.
constexpr uint64_t kTokensPerChange = 1 << 10;

}  // namespace

void TakeoverClerk::Look(const RowMap& rows) {
  rows_ = rows;
  settled_ = false;
  looked_ = true;
}

void TakeoverClerk::Tell(TakeoverAnswer answer) {
  if (answer_ == answer) return;
  answer_ = std::move(answer);
  settled_ = false;
}

Token TakeoverClerk::NewToken() {
  token_ = std::max(token_ + kTokensPerChange, Token(1));
  return token_;
}

std::unique_ptr<RecordChange> TakeoverClerk::NextChange(core::WallMs wall) {
  const auto view = ReadTakeoverView(rows_, configured_);
  if (!view.ok()) {
    trouble_ = view.status();
    return nullptr;
  }
  const auto& attempt = view->record.state.attempt;
  if (!attempt) return nullptr;
  if (answer_ && answer_->attempt == attempt->id) {
    const auto told = view->answers.find(self_);
    const bool is_told =
        told != view->answers.end() && (told->second.confirmed || !answer_->confirmed);
    if (!is_told) return std::make_unique<WriteTakeoverAnswer>(self_, *answer_, NewToken());
  }
  if (attempt->heir != self_ || !view->Awaited().empty()) return nullptr;
  return std::make_unique<AdvanceTakeover>(rows_, configured_, wall, NewToken());
}

std::optional<Request> TakeoverClerk::Next(Instant now, core::WallMs wall) {
  if (change_ == nullptr) {
    if (settled_ || now < begin_at_) return std::nullopt;
    change_ = NextChange(wall);
    settled_ = change_ == nullptr;
    if (settled_) return std::nullopt;
    looked_ = false;
  }
  return change_->Next(now);
}

void TakeoverClerk::OnAnswer(Instant now, const Answer& answer) {
  change_->OnAnswer(now, answer);
  if (!change_->result()) return;
  trouble_ = *change_->result();
  change_.reset();
  if (trouble_.ok()) {
    // What it changed is still to be seen, or was while its answer was under way.
    settled_ = !looked_;
    pause_ = Duration(0);
  } else {
    pause_ = NextPause(pause_);
  }
  begin_at_ = now + pause_;
}

std::optional<Instant> TakeoverClerk::NextDeadline() const {
  if (change_ != nullptr) return change_->NextDeadline();
  if (settled_) return std::nullopt;
  return begin_at_;
}

}  // namespace homeport::coordination
