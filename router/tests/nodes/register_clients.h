// RegisterClients check that a region with nodes is linearizable, through its nodes' gateways.
//
// Each register is one record with one writer, who stores 1, 2, 3 and so on, in turn with a plain
// write and with test-and-set. With one writer, a history is linearizable exactly if every read
// returns a value that had been sent, and that is at least the highest value written or read before
// the read began. Other clients create a user and write to it at once, which must never be refused.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "core/format.h"
#include "router/tests/nodes/node_set.h"

namespace homeport::router {

class RegisterClients {
 public:
  // The region must be the users' home to the end.
  explicit RegisterClients(NodeSet* set) : set_(*set), world_(set->world()) {
    for (uint16_t i = 0; i < world_.shards(); ++i) {
      registers_.push_back({world_.MustCreate(set_.region(), core::AccountKind::kUser,
                                              "register-" + std::to_string(i))});
    }
  }

  void Start(core::Instant until) {
    until_ = until;
    for (Register& one : registers_) {
      ++busy_;
      Write(&one, std::nullopt);
      ReadNowAndThen(&one);
    }
    ++busy_;
    GreetNewUser();
  }
  bool Done() const { return busy_ == 0; }
  uint64_t reads() const { return reads_; }

 private:
  struct Register {
    core::Uin user;
    uint64_t sent = 0;
    uint64_t known = 0;  // The highest value that has been acknowledged or read.
  };

  void Later(uint64_t below_ms, std::function<void()> what) {
    world_.At(std::chrono::milliseconds(1 + world_.Random(below_ms)), std::move(what));
  }
  static bool IsNotNow(const ResponseBody& body) {
    const auto* failure = std::get_if<core::Status>(&body);
    return failure != nullptr && core::IsNotNow(failure->code());
  }
  // Sends the request to one node after another until a response is final.
  void Insist(const RequestBody& request, const NodeSet::OnResponse& on_response,
              const std::shared_ptr<bool>& is_over = std::make_shared<bool>()) {
    if (*is_over) return;
    set_.Ask(world_.Random(NodeSet::kZones), request, [=](const ResponseBody& body) {
      if (!IsNotNow(body) && !std::exchange(*is_over, true)) on_response(body);
    });
    world_.At(std::chrono::milliseconds(300), [=, this] { Insist(request, on_response, is_over); });
  }
  void ExpectAccepted(const char* what, const ResponseBody& body) {
    const auto* failure = std::get_if<core::Status>(&body);
    if (failure != nullptr && !failure->ok()) {
      world_.Violate(fmt::format("not linearizable: {} is refused: {}", what, failure->message()));
    }
  }

  void Write(Register* one, std::optional<core::Stamp> expects) {
    if (world_.now() >= until_) {
      --busy_;
      return;
    }
    const uint64_t value = ++one->sent;
    const core::PutRecord put{one->user,
                              "notes",
                              "one",
                              std::to_string(value),
                              core::ClientMessageId((uint64_t{1} << 42) + value),
                              expects};
    Insist(core::ChangeCommand(put), [=, this](const ResponseBody& written) {
      ExpectAccepted("a write", written);
      one->known = std::max(one->known, value);
      if (expects) return Later(200, [=, this] { Write(one, std::nullopt); });
      Insist(ReadOf(*one),
             [=, this](const ResponseBody& body) { Write(one, TakeRead(one, value, body)); });
    });
  }
  static ReadRecordRequest ReadOf(const Register& one) { return {one.user, "notes", "one"}; }
  core::Stamp TakeRead(Register* one, uint64_t at_least, const ResponseBody& body) {
    ExpectAccepted("a read", body);
    const auto* read = std::get_if<core::RecordRead>(&body);
    if (read == nullptr) return {};
    const uint64_t value = read->record ? std::stoull(read->record->value) : 0;
    if (value < at_least || value > one->sent) {
      world_.Violate(fmt::format("not linearizable: a read returns {} after {}", value, at_least));
    }
    one->known = std::max(one->known, value);
    ++reads_;
    return read->version;
  }
  void ReadNowAndThen(Register* one) {
    if (world_.now() >= until_) return;
    set_.Ask(world_.Random(NodeSet::kZones), ReadOf(*one),
             [this, one, at_least = one->known](const ResponseBody& body) {
               if (!IsNotNow(body)) TakeRead(one, at_least, body);
             });
    Later(120, [=, this] { ReadNowAndThen(one); });
  }

  void GreetNewUser() {
    if (world_.now() >= until_) {
      --busy_;
      return;
    }
    world_.Do(set_.region(), core::NewUin{}, [this](const core::CommandResult& given) {
      // A retry may have reached another region.
      if (core::BirthIncarnation(given.uin) != world_.incarnation(set_.region()))
        return GreetNewUser();
      const core::CreateAccount create{given.uin, core::AccountKind::kUser,
                                       "new-" + std::to_string(++greeted_)};
      world_.Do(set_.region(), create, [this, user = given.uin](const core::CommandResult&) {
        core::SendMessage hello;
        hello.from = registers_[world_.Random(registers_.size())].user;
        hello.to = user;
        hello.client_message = core::ClientMessageId(greeted_);
        hello.body = "hello";
        Insist(hello, [this](const ResponseBody& body) {
          ExpectAccepted("a message to a new user", body);
          Later(600, [this] { GreetNewUser(); });
        });
      });
    });
  }

  NodeSet& set_;
  replicator::World& world_;
  std::deque<Register> registers_;
  core::Instant until_;
  int busy_ = 0;
  uint64_t reads_ = 0;
  uint64_t greeted_ = 0;
};

}  // namespace homeport::router
