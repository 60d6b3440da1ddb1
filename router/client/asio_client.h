// AsioClient runs a Client on a Boost.Asio executor, so that coroutines can await its calls:
//
//   AsioClient client(io.get_executor(), std::move(connected));
//   Result<MessageId> sent = co_await client.Send(alice, id, bob, false, "hello");
//
// Each call has the arguments and the result of the Client's method of that name, and throws
// nothing. Any Asio completion token may follow the arguments. Calls cannot be cancelled, but end
// at ClientOptions::timeout. Use the object on one thread or strand. Destroy it before the
// executor's context; calls that are still in flight then never complete.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include "router/client/client.h"

namespace homeport::router {

class AsioClient {
  using Awaited = boost::asio::use_awaitable_t<>;

  struct Operation {
    virtual ~Operation() = default;
    // Calls the handler. The caller runs on the executor `current`.
    virtual void Complete(const boost::asio::any_io_executor& current) = 0;
  };

  template <class Handler, class Value>
  struct OperationOf final : Operation {
    explicit OperationOf(Handler given) : handler(std::move(given)) {}
    void Complete(const boost::asio::any_io_executor& current) override {
      const boost::asio::any_io_executor own =
          boost::asio::get_associated_executor(handler, current);
      if (own == current) return std::move(handler)(std::move(*result));
      boost::asio::post(own, [call = std::move(handler), value = std::move(*result)]() mutable {
        std::move(call)(std::move(value));
      });
    }

    Handler handler;
    std::optional<Result<Value>> result;
  };

  // Pumps the client for as long as it has calls in flight.
  class Loop : public std::enable_shared_from_this<Loop> {
   public:
    Loop(const boost::asio::any_io_executor& executor, std::unique_ptr<Client> client)
        : client_(std::move(client)), timer_(executor) {}
    ~Loop() {
      for (Watched& watched : watched_) watched.descriptor.release();
    }
    Client& client() { return *client_; }
    boost::asio::any_io_executor executor() { return timer_.get_executor(); }
    // The handler runs later, outside the client's callback, so that it may call anything.
    void Finish(std::shared_ptr<Operation> operation) {
      finished_.push_back(std::move(operation));
      PumpSoon();
    }

    // All calls that start before the executor's next turn share one Pump.
    void PumpSoon() {
      if (std::exchange(is_posted_, true)) return;
      boost::asio::post(executor(), [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->Pump();
      });
    }

   private:
    struct Watched {
      boost::asio::posix::stream_descriptor descriptor;
      bool is_waiting = false;
    };

    void Pump() {
      is_posted_ = false;
      const core::Duration quiet = client_->Pump();
      if (!finished_.empty()) PumpSoon();  // Also if a handler throws.
      for (const boost::asio::any_io_executor current = executor(); !finished_.empty();) {
        const std::shared_ptr<Operation> operation = std::move(finished_.front());
        finished_.pop_front();
        operation->Complete(current);
      }
      if (is_posted_) return;
      if (client_->in_flight() == 0) {  // io_context::run may return.
        timer_.cancel();
        for (Watched& watched : watched_) watched.descriptor.cancel();
        return;
      }
      if (quiet == core::Duration(0)) return PumpSoon();
      const std::vector<int> descriptors = client_->descriptors();
      while (watched_.size() < descriptors.size()) {
        watched_.push_back({{executor(), descriptors[watched_.size()]}});
      }
      for (Watched& watched : watched_) Watch(&watched);
      timer_.expires_after(quiet);
      timer_.async_wait([weak = weak_from_this()](boost::system::error_code cancelled) {
        if (const auto self = weak.lock(); self && !cancelled) self->PumpSoon();
      });
    }

    void Watch(Watched* watched) {
      if (std::exchange(watched->is_waiting, true)) return;
      const auto wake = [weak = weak_from_this(), watched](boost::system::error_code) {
        const auto self = weak.lock();
        if (!self) return;
        watched->is_waiting = false;
        self->PumpSoon();
      };
      watched->descriptor.async_wait(boost::asio::posix::descriptor_base::wait_read, wake);
    }

    const std::unique_ptr<Client> client_;
    boost::asio::steady_timer timer_;
    std::list<Watched> watched_;
    std::deque<std::shared_ptr<Operation>> finished_;
    bool is_posted_ = false;
  };

  // `start` takes the client and a callback for a Result<Value>.
  template <class Value, class Token, class Start>
  auto Initiate(Token& token, Start start) {
    auto begin = [loop = loop_.get(),
                  start = std::move(start)]<class Handler>(Handler handler) mutable {
      // A callback must be copyable, and a handler need not be.
      auto operation = std::make_shared<OperationOf<Handler, Value>>(std::move(handler));
      start(loop->client(), [loop, operation = std::move(operation)](const Result<Value>& result) {
        operation->result = result;
        loop->Finish(operation);
      });
      loop->PumpSoon();
    };
    return boost::asio::async_initiate<Token, void(Result<Value>)>(std::move(begin), token);
  }

 public:
  AsioClient(const boost::asio::any_io_executor& executor, std::unique_ptr<Client> client)
      : loop_(std::make_shared<Loop>(executor, std::move(client))) {}

  // The client's other methods, such as Find, block the executor while they run.
  Client& blocking() {
    loop_->PumpSoon();  // A blocking call may consume what the loop is waiting for.
    return loop_->client();
  }
  ClientMessageId NewClientMessageId() { return loop_->client().NewClientMessageId(); }

  template <class Token = Awaited>
  auto SendMessage(core::SendMessage message, Token token = {}) {
    return Initiate<MessageId>(token,
                               [message = std::move(message)](Client& client, auto done) mutable {
                                 client.SendMessageAsync(std::move(message), std::move(done));
                               });
  }
  template <class Token = Awaited>
  auto Send(Uin from, ClientMessageId id, Uin to, bool to_group, std::string_view body,
            Token token = {}) {
    return SendMessage({from, id, to, to_group, std::string(body)}, std::move(token));
  }
  template <class Token = Awaited>
  auto Sync(Uin user, const std::string& snapshot, core::SyncLimits limits, core::Duration wait,
            core::DeviceNumber device = {}, Token token = {}) {
    return Initiate<SyncResult>(token, [=](Client& client, auto done) {
      client.SyncAsync(user, snapshot, limits, wait, device, std::move(done));
    });
  }
  template <class Token = Awaited>
  auto Change(const core::ChangeCommand& command, Token token = {}) {
    return Initiate<bool>(token, [command](Client& client, auto done) {
      client.ChangeAsync(command, std::move(done));
    });
  }
  template <class Token = Awaited>
  auto Create(const NewAccount& account, Token token = {}) {
    return Initiate<AccountView>(token, [account](Client& client, auto done) {
      client.CreateAsync(account, std::move(done));
    });
  }
  template <ChatCall Request, class Token = Awaited>
  auto Call(const Request& request, Token token = {}) {
    return Initiate<typename Request::Response>(token, [request](Client& client, auto done) {
      client.CallAsync(request, std::move(done));
    });
  }

 private:
  std::shared_ptr<Loop> loop_;
};

}  // namespace homeport::router
