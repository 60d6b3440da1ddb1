#include "router/client/session.h"

#include <fmt/format.h>

#include <utility>

namespace homeport::router {

namespace {

constexpr std::chrono::minutes kNewsWait{5};
// A request of a connection that was lost, or of a process that has ended, may arrive after ours
// and take its place. It does so once, while another session comes again, as we do: of two that
// live the earlier one is told this often first.
constexpr int kReplacedMax = 3;

// Two regions may disagree for a moment about where somebody lives.
bool WillPass(core::Code code) {
  return core::IsNotNow(code) || code == core::Code::kMoved;
}

}  // namespace

Session::Session(Client* client, SessionOptions options)
    : client_(client),
      options_(std::move(options)),
      state_(std::make_shared<State>()),
      snapshot_(options_.snapshot),
      seen_(options_.seen_max,
            snapshot_.empty() ? std::deque<SeenMessage>() : std::exchange(options_.seen, {})) {
  state_->queued = std::exchange(options_.queued, {});
  state_->on_sent = std::exchange(options_.on_sent, {});
}

Result<ClientMessageId> Session::Send(Uin to, bool to_group, std::string body) {
  if (state_->queued.size() >= options_.queued_max) {
    return Status::Overloaded(
        0, fmt::format("{} messages are already waiting to be sent", state_->queued.size()));
  }
  const ClientMessageId id = client_->NewClientMessageId();
  state_->queued.push_back({id, to, to_group, std::move(body)});
  return id;
}

Status Session::Work(core::Duration wait) {
  if (state_->replaced >= kReplacedMax) {
    return Status::Refused("a newer session of this device has replaced this one");
  }
  const auto sync_if_news = [this] {
    const Status synced = state_->has_news ? Sync() : Status();
    return WillPass(synced.code()) ? Status() : synced;
  };
  RETURN_IF_ERROR(sync_if_news());
  const bool is_away = state_->has_news;  // the caller has waited for one timeout already
  if (!state_->waits) AwaitNews();
  if (!state_->sends && !state_->queued.empty()) SendFirst();
  client_->Poll(wait);
  return is_away ? Status() : sync_if_news();
}

Status Session::Sync() {
  state_->has_news = true;  // until all is here
  for (bool more = true; more;) {
    Result<SyncResult> page =
        client_->Sync(options_.user, snapshot_, options_.page, core::Duration(0), options_.device);
    if (!page.ok()) return page.status();
    snapshot_ = page->snapshot;
    more = page->more;
    for (SyncedMessage& message : std::exchange(page->messages, {})) {
      if (seen_.Admit(&message)) page->messages.push_back(std::move(message));
    }
    if (options_.on_page) options_.on_page(*page);
  }
  state_->has_news = false;
  return {};
}

// The next one goes when this one is accepted: a message that is sent again must not be passed by
// a later one.
void Session::SendFirst() {
  state_->sends = true;
  const Outgoing& first = state_->queued.front();
  client_->SendAsync(options_.user, first.id, first.to, first.to_group, first.body,
                     [weak = std::weak_ptr(state_)](const Result<MessageId>& sent) {
                       const auto state = weak.lock();
                       if (state == nullptr) return;
                       state->sends = false;
                       if (!sent.ok() && WillPass(sent.status().code())) return;
                       const Outgoing done = std::move(state->queued.front());
                       state->queued.pop_front();
                       if (state->on_sent) state->on_sent(done, sent);
                     });
}

void Session::AwaitNews() {
  state_->waits = true;
  client_->AwaitNews(options_.user, options_.device, snapshot_, kNewsWait,
                     [weak = std::weak_ptr(state_)](const Result<NewsAnswer>& answer) {
                       const auto state = weak.lock();
                       if (state == nullptr) return;
                       state->waits = false;
                       const bool replaced = answer.ok() && answer->replaced;
                       state->replaced = replaced ? state->replaced + 1 : 0;
                       // What a sync would be refused for is told by that sync.
                       state->has_news =
                           state->has_news ||
                           (answer.ok() ? answer->news : !WillPass(answer.status().code()));
                     });
}

}  // namespace homeport::router
