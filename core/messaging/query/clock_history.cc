#include "core/messaging/query/clock_history.h"

#include <algorithm>

#include "core/messaging/model/row_codec.h"

namespace homeport::core {
namespace {

// Offsets that are this close count as one. They differ by the time that replication takes.
constexpr WallMs kSameOffset{250};
constexpr size_t kSpansMax = 64;

}  // namespace

ClockHistory::ClockHistory(WallMs last_known) : spans_{{WallMs(0), last_known}} {}

std::optional<ClockHistory> ClockHistory::Decode(std::string_view bytes) {
  return DecodeValue<wire::ClockHistory, ClockHistory>(bytes, [](auto in, ClockHistory* out) {
    if (in.getSpans().size() == 0) return Status::Corrupt("a clock history without a span");
    out->running_ = WallMs(in.getRunningMs());
    out->spans_.clear();
    for (const auto span : in.getSpans()) {
      out->spans_.push_back({WallMs(span.getUntilMs()), WallMs(span.getOffsetMs())});
    }
    return Status();
  });
}

std::string ClockHistory::Encode() const {
  return core::Encode<wire::ClockHistory>([&](wire::ClockHistory::Builder out) {
    out.setVersion(kRowVersion);
    out.setRunningMs(running_.count());
    auto spans = out.initSpans(static_cast<unsigned>(spans_.size()));
    for (unsigned i = 0; i < spans.size(); ++i) {
      spans[i].setUntilMs(spans_[i].until.count());
      spans[i].setOffsetMs(spans_[i].offset.count());
    }
  });
}

void ClockHistory::Observe(WallMs timestamp) {
  const WallMs offset = timestamp - running_;
  while (!spans_.empty() && spans_.back().offset >= offset) spans_.pop_back();
  if (!spans_.empty() && offset - spans_.back().offset <= kSameOffset) {
    spans_.back().until = running_;
    return;
  }
  spans_.push_back({running_, offset});
  if (spans_.size() > kSpansMax) MergeClosestSpans();
}

// The merged span has the later end and the lower offset, so it can only delay expiry.
void ClockHistory::MergeClosestSpans() {
  const auto gap = [](auto span) { return std::next(span)->offset - span->offset; };
  auto closest = spans_.begin();
  for (auto span = spans_.begin(); std::next(span) != spans_.end(); ++span) {
    if (gap(span) < gap(closest)) closest = span;
  }
  closest->until = std::next(closest)->until;
  spans_.erase(std::next(closest));
}

WallMs ClockHistory::Cutoff(WallMs period) const {
  const WallMs start = running_ - period;
  const auto lowest = std::find_if(spans_.begin(), std::prev(spans_.end()),
                                   [&](const Span& span) { return span.until > start; });
  return start + lowest->offset;
}

}  // namespace homeport::core
