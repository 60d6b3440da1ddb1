#include "core/net/zmtp.h"

#include <algorithm>
#include <utility>

namespace homeport::core {
namespace {

constexpr size_t kGreetingBytes = 64;
constexpr char kMore = 1;
constexpr char kLong = 2;
constexpr char kCommand = 4;
constexpr size_t kLongHeadBytes = 9;
constexpr size_t kIdentityBytesMax = 255;
constexpr uint64_t kReadyBytesMax = 1024;

std::string MakeGreeting() {
  std::string greeting = {'\xff', 0, 0, 0, 0, 0, 0, 0, 1, '\x7f', 3, 0};
  greeting += "NULL";
  greeting.resize(kGreetingBytes);
  return greeting;
}

// Of `size` bytes, the highest first.
uint64_t ReadNumber(std::string_view bytes, size_t size) {
  uint64_t number = 0;
  for (size_t i = 0; i < size; ++i) number = number << 8 | static_cast<unsigned char>(bytes[i]);
  return number;
}

size_t HeadBytes(char flags) {
  return (flags & kLong) != 0 ? kLongHeadBytes : 2;
}

void AppendNumber(uint64_t number, size_t size, std::string* out) {
  for (size_t i = size; i-- > 0;) *out += static_cast<char>(number >> 8 * i);
}

void AppendCommand(std::string_view name, std::string_view data, std::string* out) {
  *out += kCommand;
  *out += static_cast<char>(1 + name.size() + data.size());
  *out += static_cast<char>(name.size());
  out->append(name).append(data);
}

void AppendProperty(std::string_view name, std::string_view value, std::string* out) {
  *out += static_cast<char>(name.size());
  out->append(name);
  AppendNumber(value.size(), 4, out);
  out->append(value);
}

void AppendReady(std::string_view socket_type, std::string_view identity, std::string* out) {
  std::string properties;
  AppendProperty("Socket-Type", socket_type, &properties);
  AppendProperty("Identity", identity, &properties);
  AppendCommand("READY", properties, out);
}

bool HasSameLetters(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 32) : c; };
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [&](char x, char y) { return lower(x) == lower(y); });
}

}  // namespace

std::string_view ZmtpSession::Greeting() {
  static const std::string greeting = MakeGreeting();
  return greeting;
}

std::string ZmtpSession::Ping() {
  std::string ping;
  AppendCommand("PING", std::string(2, '\0'), &ping);  // It has no time to live.
  return ping;
}

void ZmtpSession::AppendHead(size_t frame_bytes, bool more_frames, std::string* out) {
  const char more = more_frames ? kMore : 0;
  if (frame_bytes < 256) {
    *out += more;
    *out += static_cast<char>(frame_bytes);
    return;
  }
  *out += static_cast<char>(more | kLong);
  AppendNumber(frame_bytes, 8, out);
}

bool ZmtpSession::Receive(std::string_view bytes, std::vector<Message>* messages,
                          std::string* answer) {
  while (!bytes.empty() && state_ != State::kBroken) {
    if (!room_.empty()) {
      bytes.remove_prefix(Fill(bytes, messages));
      continue;
    }
    if (rest_.empty()) {
      const size_t taken = Take(bytes, messages, answer);
      if (taken == 0) rest_ = std::exchange(bytes, {});
      bytes.remove_prefix(taken);
      continue;
    }
    // Only the step that was begun is copied here, not all that came behind it.
    const std::string_view piece = bytes.substr(0, Missing());
    rest_.append(piece);
    bytes.remove_prefix(piece.size());
    if (Take(rest_, messages, answer) > 0) std::string().swap(rest_);  // with its memory
  }
  return state_ != State::kBroken;
}

size_t ZmtpSession::Missing() const {
  if (state_ == State::kGreeting) return kGreetingBytes - rest_.size();
  const size_t head = HeadBytes(rest_[0]);
  if (rest_.size() < head) return head - rest_.size();
  return head + ReadNumber(std::string_view(rest_).substr(1), head - 1) - rest_.size();
}

size_t ZmtpSession::Take(std::string_view bytes, std::vector<Message>* messages,
                         std::string* answer) {
  if (state_ == State::kGreeting) return TakeGreeting(bytes, answer);
  if (bytes.size() < 2) return 0;
  const char flags = bytes[0];
  if ((flags & ~(kMore | kLong | kCommand)) != 0) {
    state_ = State::kBroken;
    return 0;
  }
  const size_t head = HeadBytes(flags);
  if (bytes.size() < head) return 0;
  const uint64_t size = ReadNumber(bytes.substr(1), head - 1);
  const uint64_t bytes_max = state_ == State::kReady ? message_bytes_max_ : kReadyBytesMax;
  if (size > bytes_max - frames_bytes_) {
    state_ = State::kBroken;
    return 0;
  }
  if (bytes.size() < head + size) {
    if (!reserves_ || (flags & kCommand) != 0) return 0;
    Reserve(size, (flags & kMore) != 0);
    return head;
  }
  const std::string_view body = bytes.substr(head, size);
  if ((flags & kCommand) != 0) {
    TakeCommand(body, answer);
  } else {
    TakeFrame(SharedBytes(std::string(body)), (flags & kMore) != 0, messages);
  }
  return head + size;
}

size_t ZmtpSession::TakeGreeting(std::string_view bytes, std::string* answer) {
  const std::string_view ours = Greeting();
  const auto differs = [&](size_t at) { return bytes.size() > at && bytes[at] != ours[at]; };
  const bool is_old = bytes.size() > 10 && static_cast<unsigned char>(bytes[10]) < 3;
  if (differs(0) || differs(9) || is_old) {
    state_ = State::kBroken;
    return 0;
  }
  if (bytes.size() < kGreetingBytes) return 0;
  constexpr size_t kMechanism = 12;
  constexpr size_t kMechanismBytes = 20;
  const bool is_open =
      bytes.substr(kMechanism, kMechanismBytes) == ours.substr(kMechanism, kMechanismBytes);
  state_ = is_open ? State::kHandshake : State::kBroken;
  if (is_open && role_ == Role::kDealer) AppendReady("DEALER", announced_, answer);
  return kGreetingBytes;
}

void ZmtpSession::TakeCommand(std::string_view body, std::string* answer) {
  const size_t name_size = body.empty() ? 0 : static_cast<unsigned char>(body[0]);
  if (name_size == 0 || body.size() < 1 + name_size) {
    state_ = State::kBroken;
    return;
  }
  const std::string_view name = body.substr(1, name_size);
  const std::string_view data = body.substr(1 + name_size);
  if (state_ == State::kHandshake) {
    const bool is_good = name == "READY" && ReadMetadata(data);
    state_ = is_good ? State::kReady : State::kBroken;
    if (is_good && role_ == Role::kRouter) AppendReady("ROUTER", "", answer);
    return;
  }
  // A time to live of 2 bytes, then up to 16 that come back. Other commands are for other sockets.
  if (name == "PING" && data.size() >= 2 && data.size() <= 18) {
    AppendCommand("PONG", data.substr(2), answer);
  }
}

bool ZmtpSession::ReadMetadata(std::string_view properties) {
  bool fits = false;
  while (!properties.empty()) {
    const size_t name_size = static_cast<unsigned char>(properties[0]);
    if (properties.size() < 1 + name_size + 4) return false;
    const std::string_view name = properties.substr(1, name_size);
    const uint64_t size = ReadNumber(properties.substr(1 + name_size), 4);
    properties.remove_prefix(1 + name_size + 4);
    if (properties.size() < size) return false;
    const std::string_view value = properties.substr(0, size);
    properties.remove_prefix(size);
    if (HasSameLetters(name, "Socket-Type")) {
      peer_is_req_ = value == "REQ";
      fits = value == "ROUTER" || (role_ == Role::kRouter && (value == "DEALER" || value == "REQ"));
    } else if (HasSameLetters(name, "Identity")) {
      if (value.size() > kIdentityBytesMax) return false;
      identity_ = value;
    }
  }
  return fits;
}

void ZmtpSession::Reserve(size_t size, bool more) {
  std::shared_ptr<char[]> memory = std::make_unique_for_overwrite<char[]>(size);
  room_ = {memory.get(), size};
  reserved_ = SharedBytes(std::move(memory), {room_.data(), size});
  more_after_reserved_ = more;
}

size_t ZmtpSession::Fill(std::string_view bytes, std::vector<Message>* messages) {
  const size_t size = std::min(bytes.size(), room_.size());
  if (bytes.data() != room_.data()) bytes.copy(room_.data(), size);
  room_ = room_.subspan(size);
  if (room_.empty()) TakeFrame(std::exchange(reserved_, {}), more_after_reserved_, messages);
  return size;
}

void ZmtpSession::TakeFrame(SharedBytes body, bool more, std::vector<Message>* messages) {
  if (state_ != State::kReady || frames_.size() == frames_max_) {
    state_ = State::kBroken;
    return;
  }
  frames_bytes_ += body.size();
  frames_.push_back(std::move(body));
  if (more) return;
  messages->push_back(std::exchange(frames_, {}));
  frames_bytes_ = 0;
}

}  // namespace homeport::core
