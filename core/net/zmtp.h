// ZmtpSession: what a ROUTER or a DEALER of ZeroMQ says on one connection, without the socket.
//
//   greeting <-> greeting (64 bytes), then READY <-> READY, then messages of frames
//
// ZMTP 3.0 with the NULL mechanism (rfc.zeromq.org/spec/23, and its PING of 3.1). Who speaks an
// older one, or something else, is cut off.
//
// Pure; not thread safe. Why not the library's sockets: core/zmtp_router.h, core/zmtp_dealers.h.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/bytes.h"

namespace homeport::core {

class ZmtpSession {
 public:
  using Message = std::vector<SharedBytes>;  // its frames, at least one
  static constexpr size_t kFramesMax = 16;
  enum class Role : uint8_t { kRouter, kDealer };  // of this side; a DEALER talks to a ROUTER only

  // A message with more bytes in its frames, or more frames, cuts its sender off.
  // `reserves`: a frame gets all its memory when its head has come, and is not copied once more.
  // Not for very many peers that anybody may be: nine bytes of each would take so much.
  explicit ZmtpSession(uint64_t message_bytes_max, size_t frames_max = kFramesMax,
                       bool reserves = false, Role role = Role::kRouter)
      : message_bytes_max_(message_bytes_max),
        frames_max_(frames_max),
        reserves_(reserves),
        role_(role) {}

  // Sets the identity that a dealer announces. It must have fewer than 200 bytes.
  void Announce(std::string identity) { announced_ = std::move(identity); }

  // Takes what came, in any pieces. Adds whole messages to `messages` and what is to be said now to
  // `answer`. False: the connection is to be closed; what was added before holds.
  bool Receive(std::string_view bytes, std::vector<Message>* messages, std::string* answer);

  // Where the next bytes belong, if that is reserved; else empty. Who reads them right there gives
  // them to Receive all the same.
  std::span<char> room() const { return room_; }

  // Whether the peer has said who it is: only then may it be sent messages.
  bool ready() const { return state_ == State::kReady; }
  // Of a message of which more has to come.
  uint64_t held_bytes() const { return rest_.size() + reserved_.size() + frames_bytes_; }
  // As the peer chose it; empty when it did not.
  const std::string& identity() const { return identity_; }

  bool peer_is_req() const { return peer_is_req_; }

  // What is said first, at once.
  static std::string_view Greeting();
  // Returns a PING command. The peer must respond to it.
  static std::string Ping();
  // Before each frame's bytes.
  static void AppendHead(size_t frame_bytes, bool more_frames, std::string* out);

 private:
  enum class State : uint8_t { kGreeting, kHandshake, kReady, kBroken };
  // How many bytes the step that `rest_` begins lacks at least.
  size_t Missing() const;
  // Takes one step from the front of `bytes`. How many bytes that took; 0: there is too little.
  size_t Take(std::string_view bytes, std::vector<Message>* messages, std::string* answer);
  size_t TakeGreeting(std::string_view bytes, std::string* answer);
  void TakeCommand(std::string_view body, std::string* answer);
  bool ReadMetadata(std::string_view properties);
  void Reserve(size_t size, bool more);
  size_t Fill(std::string_view bytes, std::vector<Message>* messages);
  void TakeFrame(SharedBytes body, bool more, std::vector<Message>* messages);

  const uint64_t message_bytes_max_;
  const size_t frames_max_;
  const bool reserves_;
  const Role role_;
  bool more_after_reserved_ = false;
  bool peer_is_req_ = false;
  State state_ = State::kGreeting;
  std::string identity_;
  std::string announced_;
  std::string rest_;      // of what came, the part of a step
  SharedBytes reserved_;  // a frame that has not come whole
  std::span<char> room_;  // what is missing of it
  Message frames_;        // of a message that goes on
  uint64_t frames_bytes_ = 0;
};

}  // namespace homeport::core
