#include "coordination/registry/takeover_registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/protocol/coordination.capnp.h"
#include "coordination/protocol/decode_record.h"
#include "core/check.h"
#include "core/codec.h"
#include "core/config/config.h"
#include "core/text.h"

namespace homeport::coordination {

using core::Incarnation;
using core::Result;
using core::Status;
using core::TakeoverAttempt;

namespace {

constexpr std::string_view kAnswersPrefix = "takeover-answers/";
constexpr size_t kWhoBytesMax = 1024;

Result<TakeoverRecord> RecordIn(const RowMap& rows) {
  const auto row = rows.find(std::string(kTakeoversKey));
  if (row == rows.end()) return TakeoverRecord();
  return DecodeTakeoverRecord(row->second.value);
}

Revision RevisionOf(const RowMap& rows, std::string_view key) {
  const auto row = rows.find(std::string(key));
  return row == rows.end() ? Revision(0) : row->second.revision;
}

std::string NamesOf(const TakeoverView& view, const std::vector<Incarnation>& incarnations) {
  std::string names;
  for (const Incarnation one : incarnations) {
    names += (names.empty() ? "" : ", ") + view.NameOf(one);
  }
  return names;
}

}  // namespace

std::string TakeoverAnswerKey(Incarnation incarnation) {
  return fmt::format("{}{:05}", kAnswersPrefix, incarnation.value());
}

std::string EncodeTakeoverRecord(const TakeoverRecord& record) {
  return core::Encode<wire::TakeoverRecord>([&](wire::TakeoverRecord::Builder root) {
    root.setVersion(wire::VERSION);
    root.setState(core::Data(core::EncodeTakeoverState(record.state)));
    root.setLastAttempt(record.last_attempt);
    root.setOrder(record.order);
    root.setBy(record.by.c_str());
    root.setAtMs(record.at.count());
    root.setAbortedBy(record.aborted_by.c_str());
  });
}

Result<TakeoverRecord> DecodeTakeoverRecord(std::string_view bytes) {
  TakeoverRecord record;
  RETURN_IF_ERROR(
      DecodeRecord<wire::TakeoverRecord>(bytes, [&](wire::TakeoverRecord::Reader root) -> Status {
        auto state = core::DecodeTakeoverState(core::View(root.getState()));
        if (!state) return Status::Corrupt("this program cannot read the failover record");
        record.state = std::move(*state);
        record.last_attempt = root.getLastAttempt();
        record.order = root.getOrder();
        record.by = core::View(root.getBy());
        record.at = core::WallMs(root.getAtMs());
        record.aborted_by = core::View(root.getAbortedBy());
        return {};
      }));
  return record;
}

std::string EncodeTakeoverAnswer(const TakeoverAnswer& answer) {
  return core::Encode<wire::TakeoverAnswer>([&](wire::TakeoverAnswer::Builder root) {
    root.setVersion(wire::VERSION);
    root.setAttempt(answer.attempt);
    root.setConfirmed(answer.confirmed);
    auto positions = root.initPositions(static_cast<unsigned>(answer.positions.size()));
    for (unsigned i = 0; i < positions.size(); ++i) {
      positions[i].setStream(answer.positions[i].stream.value());
      positions[i].setSeq(answer.positions[i].last.value());
    }
  });
}

Result<TakeoverAnswer> DecodeTakeoverAnswer(std::string_view bytes) {
  TakeoverAnswer answer;
  RETURN_IF_ERROR(
      DecodeRecord<wire::TakeoverAnswer>(bytes, [&](wire::TakeoverAnswer::Reader root) -> Status {
        answer.attempt = root.getAttempt();
        answer.confirmed = root.getConfirmed();
        for (const auto position : root.getPositions()) {
          answer.positions.push_back(
              {core::StreamId::FromValue(position.getStream()), core::Seq(position.getSeq())});
        }
        const bool ascend = std::is_sorted(
            answer.positions.begin(), answer.positions.end(),
            [](const core::Cut& a, const core::Cut& b) { return a.stream < b.stream; });
        if (ascend) return {};
        return Status::Corrupt("a region's response to a failover has its streams out of order");
      }));
  return answer;
}

// ---- the view

Result<TakeoverView> ReadTakeoverView(const RowMap& rows,
                                      const std::vector<IncarnationRecord>& configured) {
  TakeoverView view;
  ASSIGN_OR_RETURN(view.record, RecordIn(rows));
  for (const IncarnationRecord& one : configured) view.incarnations[one.number] = one;
  const auto each = [&](std::string_view prefix, const auto& take) -> Status {
    for (auto row = rows.lower_bound(std::string(prefix));
         row != rows.end() && row->first.starts_with(prefix); ++row) {
      RETURN_IF_ERROR(take(row->second));
    }
    return {};
  };
  RETURN_IF_ERROR(each(kIncarnationsPrefix, [&](const Row& row) -> Status {
    ASSIGN_OR_RETURN(IncarnationRecord record, DecodeIncarnation(row.value));
    view.incarnations[record.number] = std::move(record);
    return {};
  }));
  if (!view.record.state.attempt) return view;
  for (const auto& [incarnation, record] : view.incarnations) {
    const auto row = rows.find(TakeoverAnswerKey(incarnation));
    if (row == rows.end()) continue;
    ASSIGN_OR_RETURN(TakeoverAnswer answer, DecodeTakeoverAnswer(row->second.value));
    if (answer.attempt == view.record.state.attempt->id) {
      view.answers[incarnation] = std::move(answer);
    }
  }
  return view;
}

std::vector<Incarnation> TakeoverView::TakePart() const {
  CHECK(record.state.attempt.has_value(), "somebody takes part in an attempt");
  std::vector<Incarnation> all;
  for (const auto& [incarnation, known] : incarnations) {
    if (known.state != IncarnationState::kLive) continue;
    if (!record.state.attempt->Kills(incarnation)) all.push_back(incarnation);
  }
  return all;
}

std::vector<Incarnation> TakeoverView::Awaited() const {
  std::vector<Incarnation> awaited = TakePart();
  std::erase_if(awaited, [&](Incarnation one) {
    const auto answer = answers.find(one);
    return answer != answers.end() && (answer->second.confirmed || !record.state.attempt->filling);
  });
  return awaited;
}

std::string TakeoverView::NameOf(Incarnation incarnation) const {
  const auto known = incarnations.find(incarnation);
  return known != incarnations.end() ? known->second.region
                                     : fmt::format("incarnation {}", incarnation.value());
}

std::string TakeoverView::DescribeAttempt() const {
  CHECK(record.state.attempt.has_value(), "there is an attempt to describe");
  const TakeoverAttempt& attempt = *record.state.attempt;
  return fmt::format("failover of {} to {} (attempt {}), started by {} at {}",
                     NamesOf(*this, attempt.dead), NameOf(attempt.heir), attempt.id, record.by,
                     core::FormatTime(record.at.count()));
}

// ---- begin

namespace {

std::vector<std::string> KeysOf(const TakeoverOrder& order) {
  std::vector<std::string> keys = {std::string(kTakeoversKey), std::string(kIncarnationCounterKey),
                                   IncarnationKey(order.heir)};
  for (const Incarnation one : order.dead) {
    if (one != order.heir) keys.push_back(IncarnationKey(one));
    if (order.if_without_lease) keys.push_back(LeaseKey(one));
  }
  return keys;
}

// Whether these two can be what the order says.
Status CheckOrder(const TakeoverOrder& order, const TakeoverView& view) {
  if (order.dead.empty() || order.dead.size() > kDeadAtOnceMax) {
    return Status::BadRequest(
        fmt::format("a failover must cover between 1 and {} regions", kDeadAtOnceMax));
  }
  if (std::binary_search(order.dead.begin(), order.dead.end(), order.heir)) {
    return Status::BadRequest(
        fmt::format("{} cannot be failed over to itself", view.NameOf(order.heir)));
  }
  std::vector<Incarnation> all = order.dead;
  all.push_back(order.heir);
  for (const Incarnation one : all) {
    const auto known = view.incarnations.find(one);
    if (known == view.incarnations.end()) {
      return Status::BadRequest(fmt::format("there is no region with incarnation {}", one.value()));
    }
    if (known->second.state == IncarnationState::kLive) continue;
    return Status::Refused(fmt::format("{} has been {} since {}", known->second.region,
                                       StateName(known->second.state),
                                       core::FormatTime(known->second.since.count())));
  }
  return {};
}

}  // namespace

BeginTakeover::BeginTakeover(TakeoverOrder order, std::vector<IncarnationRecord> configured,
                             Token token)
    : RecordChange(KeysOf(order), token),
      order_(std::move(order)),
      configured_(std::move(configured)) {
  CHECK(order_.order != 0, "an order is known by its number");
  CHECK(std::is_sorted(order_.dead.begin(), order_.dead.end()), "the dead ascend");
}

RecordChange::Decision BeginTakeover::Decide(const Rows& rows) {
  auto view = ReadTakeoverView(rows, configured_);
  if (!view.ok()) return view.status();
  TakeoverRecord& record = view->record;
  if (record.order == order_.order) {
    attempt_ = record.last_attempt;
    return std::monostate();
  }
  if (record.state.attempt) {
    return Status::Refused(
        fmt::format("a failover is already in progress: {}; only one can run at a time",
                    view->DescribeAttempt()));
  }
  if (Status bad = CheckOrder(order_, *view); !bad.ok()) return bad;
  if (record.state.committed.count() >= core::kTakeoversMax) {
    return Status::Refused(
        fmt::format("a cluster can have at most {} failovers", core::kTakeoversMax));
  }
  // Who is marked dead at the end has a record.
  std::vector<IncarnationRecord> dead;
  for (const Incarnation one : order_.dead) dead.push_back(view->incarnations.at(one));
  auto terms = RegisterTerms(rows, dead);
  if (!terms.ok()) return terms.status();
  for (const Incarnation one : order_.dead) {
    if (!order_.if_without_lease) break;
    if (rows.contains(LeaseKey(one))) {
      return Status::Refused(fmt::format("{} holds its lease again", view->NameOf(one)));
    }
    terms->push_back({LeaseKey(one), Revision(0), std::nullopt});
  }
  attempt_ = record.last_attempt + 1;
  record.state.attempt = TakeoverAttempt{attempt_, order_.dead, order_.heir, false, {}};
  record.last_attempt = attempt_;
  record.order = order_.order;
  record.by = order_.by.substr(0, kWhoBytesMax);
  record.at = order_.at;
  record.aborted_by.clear();
  terms->push_back(WriteTerm(rows, std::string(kTakeoversKey), EncodeTakeoverRecord(record)));
  return *terms;
}

// ---- answer

WriteTakeoverAnswer::WriteTakeoverAnswer(Incarnation self, TakeoverAnswer answer, Token token)
    : RecordChange({std::string(kTakeoversKey), TakeoverAnswerKey(self)}, token),
      key_(TakeoverAnswerKey(self)),
      answer_(std::move(answer)) {}

RecordChange::Decision WriteTakeoverAnswer::Decide(const Rows& rows) {
  const auto record = RecordIn(rows);
  if (!record.ok()) return record.status();
  if (!record->state.attempt || record->state.attempt->id != answer_.attempt) {
    return std::monostate();
  }
  TakeoverAnswer answer = answer_;
  if (const auto row = rows.find(key_); row != rows.end()) {
    const auto told = DecodeTakeoverAnswer(row->second.value);
    if (!told.ok()) return told.status();
    if (told->attempt == answer.attempt) {
      if (told->confirmed || !answer.confirmed) return std::monostate();
      answer.positions = told->positions;
    }
  }
  return std::vector<Term>{WriteTerm(rows, key_, EncodeTakeoverAnswer(answer))};
}

// ---- advance

namespace {

std::vector<std::string> KeysOf(const RowMap& known,
                                const std::vector<IncarnationRecord>& configured) {
  std::vector<std::string> keys = {std::string(kTakeoversKey), std::string(kIncarnationCounterKey)};
  const auto view = ReadTakeoverView(known, configured);
  if (!view.ok() || !view->record.state.attempt) return keys;  // nothing to be done, or to be read
  for (const auto& [incarnation, record] : view->incarnations) {
    keys.push_back(IncarnationKey(incarnation));
    const bool dies = view->record.state.attempt->Kills(incarnation);
    keys.push_back(dies ? LeaseKey(incarnation) : TakeoverAnswerKey(incarnation));
  }
  return keys;
}

}  // namespace

AdvanceTakeover::AdvanceTakeover(const RowMap& known, std::vector<IncarnationRecord> configured,
                                 core::WallMs now, Token token)
    : RecordChange(KeysOf(known, configured), token),
      configured_(std::move(configured)),
      now_(now),
      known_counter_(RevisionOf(known, kIncarnationCounterKey)) {}

RecordChange::Decision AdvanceTakeover::Decide(const Rows& rows) {
  auto view = ReadTakeoverView(rows, configured_);
  if (!view.ok()) return view.status();
  if (!view->record.state.attempt) return std::monostate();
  // Its record was not read with the others, and it must answer, too.
  if (RevisionOf(rows, kIncarnationCounterKey) != known_counter_) {
    return Status::Unavailable("another region has just been registered");
  }
  if (const auto awaited = view->Awaited(); !awaited.empty()) {
    return Status::Unavailable("the failover is waiting for " + NamesOf(*view, awaited));
  }
  TakeoverAttempt& attempt = *view->record.state.attempt;
  if (attempt.filling) return Commit(rows, std::move(*view));
  std::vector<std::vector<core::Cut>> answers;
  for (const Incarnation one : view->TakePart()) answers.push_back(view->answers.at(one).positions);
  attempt.cuts = core::HighestOf(answers);
  attempt.filling = true;
  return std::vector<Term>{
      WriteTerm(rows, std::string(kTakeoversKey), EncodeTakeoverRecord(view->record)),
      Term{std::string(kIncarnationCounterKey), known_counter_, std::nullopt}};
}

RecordChange::Decision AdvanceTakeover::Commit(const Rows& rows, TakeoverView view) const {
  core::TakeoverState& state = view.record.state;
  std::vector<Term> terms;
  for (const Incarnation dead : state.attempt->dead) {
    if (rows.contains(LeaseKey(dead))) {
      return Status::Unavailable(fmt::format(
          "{} still holds its lease and accepts writes; the failover waits until the lease expires",
          view.NameOf(dead)));
    }
    const auto row = rows.find(IncarnationKey(dead));
    if (row == rows.end())
      return Status::Corrupt("the failed region has no record in the coordination store");
    auto marked = MarkTerms(row->second, IncarnationState::kDead, now_);
    if (!marked.ok()) return marked.status();
    terms.insert(terms.end(), marked->begin(), marked->end());
  }
  const Status learned = state.committed.Learn(core::TakeoverOf(*state.attempt, state.committed));
  if (!learned.ok()) return learned;
  state.attempt.reset();
  terms.push_back(WriteTerm(rows, std::string(kTakeoversKey), EncodeTakeoverRecord(view.record)));
  terms.push_back({std::string(kIncarnationCounterKey), known_counter_, std::nullopt});
  return terms;
}

// ---- abort

AbortTakeover::AbortTakeover(uint64_t attempt, std::string by, Token token)
    : RecordChange({std::string(kTakeoversKey)}, token), attempt_(attempt), by_(std::move(by)) {
  CHECK(!by_.empty(), "somebody aborts it");
}

RecordChange::Decision AbortTakeover::Decide(const Rows& rows) {
  auto record = RecordIn(rows);
  if (!record.ok()) return record.status();
  if (!record->state.attempt || record->state.attempt->id != attempt_) {
    if (record->last_attempt == attempt_ && !record->aborted_by.empty()) return std::monostate();
    return Status::Refused(fmt::format("attempt {} is no longer in progress", attempt_));
  }
  record->state.attempt.reset();
  record->aborted_by = by_.substr(0, kWhoBytesMax);
  return std::vector<Term>{
      WriteTerm(rows, std::string(kTakeoversKey), EncodeTakeoverRecord(*record))};
}

}  // namespace homeport::coordination
