// Session: one signed-in user on one device, as an application wants it: what is new comes by a
// callback, and what is sent waits in a queue while nobody can be reached.
//
//   Session session(client.get(), {.user = alice, .snapshot = kept, .on_page = Show});
//   session.Send(bob, false, "hello");
//   while (running) RETURN_IF_ERROR(session.Work(std::chrono::milliseconds(20)));
//
// Invariants:
//  (1) messages are accepted in the order of Send, each once, however often the connection is lost,
//      and if queued() waits no longer than a month for its next session
//  (2) pages come in order, each once in the life of a snapshot; the one after the other is asked
//      for when on_page has returned, which acknowledges it: what it brought must be kept by then
//  (3) a message that comes again after a takeover, under whatever id, is left out of its page, if
//      it is among the last `seen_max`
//
// Of a user with a registered device a page also has what it sent itself, here or elsewhere: what
// was sent here is known by the client message id that Send answered.
//
// For its client's thread. An application that ends keeps queued(), seen() and the last page's
// snapshot, and gives them to the next session.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "core/messaging/values/sync_page.h"
#include "router/client/client.h"
#include "router/client/seen_messages.h"

namespace homeport::router {

struct Outgoing {
  ClientMessageId id;
  Uin to;
  bool to_group = false;
  std::string body;
};

struct SessionOptions {
  Uin user;
  core::DeviceNumber device = {};  // 0 acknowledges nothing
  std::string snapshot = {};       // where it left off; empty: from the beginning
  std::deque<Outgoing> queued = {};
  size_t queued_max = 10000;
  std::deque<SeenMessage> seen = {};  // counts only with a snapshot
  size_t seen_max = 10000;
  core::SyncLimits page = {};
  std::function<void(const SyncResult&)> on_page = {};
  // Once for each message that leaves the queue. An error is final: it was refused.
  std::function<void(const Outgoing&, const Result<MessageId>&)> on_sent = {};
};

class Session {
 public:
  // `client` outlives it.
  Session(Client* client, SessionOptions options);

  // Queues it. kOverloaded: the queue is full.
  Result<ClientMessageId> Send(Uin to, bool to_group, std::string body);
  const std::deque<Outgoing>& queued() const { return state_->queued; }
  const std::string& snapshot() const { return snapshot_; }
  const std::deque<SeenMessage>& seen() const { return seen_.latest(); }

  // Sends, receives and calls back, for `wait` or until something has happened. While nobody can be
  // reached it may take the client's timeout, and is ok. An error does not pass by itself: kResync,
  // when the snapshot is too old (begin from an empty one); kRefused when a later session of the
  // same device has taken its place.
  Status Work(core::Duration wait);
  // Gets all that is new by now, whether or not there was word of it. Unlike Work it also tells of
  // an error that will pass, as when nobody can be reached; Work then tries again.
  Status Sync();

 private:
  // What callbacks know, which may come when the session is gone.
  struct State {
    std::deque<Outgoing> queued;
    std::function<void(const Outgoing&, const Result<MessageId>&)> on_sent;
    bool sends = false;
    bool waits = false;
    bool has_news = true;  // nobody has looked yet
    int replaced = 0;      // in how many answers in a row it was told so
  };
  void SendFirst();
  void AwaitNews();

  Client* const client_;
  SessionOptions options_;
  const std::shared_ptr<State> state_;
  std::string snapshot_;
  SeenMessages seen_;
};

}  // namespace homeport::router
