#include "coordination/registry/region_lease.h"

#include <algorithm>

#include "coordination/registry/takeover_registry.h"
#include "core/check.h"
#include "core/planted.h"

namespace homeport::coordination {

using core::Instant;

namespace {

constexpr uint64_t kTokensPerWrite = 1000;

// Over the row of this incarnation's process before, whose lease may not have ended yet. Who has
// none when it is being taken over gets none until that has come to its end: the others follow it
// no more.
class WriteLeaseRow : public RegisterIncarnation {
 public:
  WriteLeaseRow(const IncarnationRecord& record, LeaseId lease, bool is_shared, Token token)
      : RegisterIncarnation(record, {LeaseKey(record.number)}, token),
        lease_(lease),
        is_shared_(is_shared) {}
  // Returns the lease that the row has. REQUIRES: the change has ended well.
  LeaseId lease_of_row() const { return found_ != LeaseId(0) ? found_ : lease_; }

 private:
  Decision Decide(const Rows& rows) override {
    Decision registered = RegisterIncarnation::Decide(rows);
    if (std::holds_alternative<core::Status>(registered)) return registered;
    const auto held = rows.find(LeaseKey(record().number));
    found_ = is_shared_ && held != rows.end() ? held->second.lease : LeaseId(0);
    if (found_ != LeaseId(0)) return std::monostate();
    std::vector<Term> terms;
    if (auto* is_new = std::get_if<std::vector<Term>>(&registered)) {
      terms = std::move(*is_new);
    } else {
      const Row& live = rows.at(IncarnationKey(record().number));
      terms.push_back({live.key, live.revision, std::nullopt});
    }
    core::Status free = MayHaveLease(rows);
    if (!free.ok()) return free;
    Term& row = terms.emplace_back(WriteTerm(rows, LeaseKey(record().number), ""));
    row.write->lease = lease_;
    std::erase_if(terms, [](const Term& term) { return term.key == kTakeoversKey; });
    const auto takeovers = rows.find(std::string(kTakeoversKey));
    const Revision as_read = takeovers != rows.end() ? takeovers->second.revision : Revision(0);
    terms.push_back({std::string(kTakeoversKey), as_read, std::nullopt});
    return terms;
  }
  core::Status MayHaveLease(const Rows& rows) const {
    const auto row = rows.find(std::string(kTakeoversKey));
    if (row == rows.end() || rows.contains(LeaseKey(record().number))) return {};
    const auto takeovers = DecodeTakeoverRecord(row->second.value);
    if (!takeovers.ok()) return takeovers.status();
    const auto& attempt = takeovers->state.attempt;
    if (!attempt || !attempt->Kills(record().number)) return {};
    return core::Status::Unavailable(
        "it is being failed over, and gets no lease unless `homeport region failover abort` "
        "cancels that");
  }
  const LeaseId lease_;
  const bool is_shared_;
  LeaseId found_;
};

}  // namespace

std::optional<Request> RegionLease::Next(Instant now) {
  if (asked_ != Asked::kNothing || !over_.ok()) return std::nullopt;
  if (auto request = keeper_.Next(now)) {
    asked_ = Asked::kLease;
    return request;
  }
  if (!keeper_.Holds(now) || written_with_ == keeper_.lease()) return std::nullopt;
  if (!write_ || writing_with_ != keeper_.lease()) {
    if (now < write_at_) return std::nullopt;
    writing_with_ = keeper_.lease();
    write_ = std::make_unique<WriteLeaseRow>(
        record_, writing_with_, is_shared_ && !HOMEPORT_PLANTED("lease-per-node"), token_);
    token_ = std::max(token_ + kTokensPerWrite, Token(1));
  }
  auto request = write_->Next(now);
  if (request) asked_ = Asked::kRow;
  return request;
}

void RegionLease::OnAnswer(Instant now, const Answer& answer) {
  CHECK(asked_ != Asked::kNothing, "an answer to what was asked");
  const Asked asked = std::exchange(asked_, Asked::kNothing);
  if (asked == Asked::kLease) return keeper_.OnAnswer(now, answer);
  write_->OnAnswer(now, answer);
  if (!write_->result()) return;
  if (write_->result()->ok()) {
    written_with_ = static_cast<const WriteLeaseRow&>(*write_).lease_of_row();
    if (written_with_ != writing_with_) keeper_.Adopt(written_with_);
    pause_ = core::Duration(0);
  } else if (write_->must_not_serve()) {
    over_ = *write_->result();
  } else {
    // The lease is gone, as its keeper will hear; or the store refuses.
    pause_ = NextPause(pause_);
    write_at_ = now + pause_;
  }
  write_.reset();
}

std::optional<Instant> RegionLease::NextDeadline(Instant now) const {
  if (asked_ != Asked::kNothing || !over_.ok()) return std::nullopt;
  std::optional<Instant> next = keeper_.NextDeadline();
  if (written_with_ == keeper_.lease() || !keeper_.Holds(now)) return next;
  const std::optional<Instant> write = write_ ? write_->NextDeadline() : write_at_;
  if (write) next = next ? std::min(*next, *write) : write;
  return next;
}

}  // namespace homeport::coordination
