#include "core/net/zmtp_tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "core/check.h"
#include "core/net/zmtp.h"
#include "core/tls/tls_session.h"

namespace homeport::core {
namespace {

constexpr size_t kPiecesPerWrite = 64;
constexpr size_t kEncryptedPerWrite = 128 << 10;
constexpr size_t kCopyBelowBytes = 4096;

void SetOption(int fd, int level, int name, int value) {
  OrDie(::setsockopt(fd, level, name, &value, sizeof value), "setsockopt");
}

}  // namespace

void SendQueue::Add(std::string_view small) {
  last_.append(small);
  bytes_ += small.size();
}

void SendQueue::AddMessage(std::vector<SharedBytes> frames) {
  for (SharedBytes& frame : frames) {
    const size_t before = last_.size();
    ZmtpSession::AppendHead(frame.size(), &frame != &frames.back(), &last_);
    bytes_ += last_.size() - before;
    if (frame.size() < kCopyBelowBytes) {
      Add(frame.view());
      continue;
    }
    EndPiece();
    bytes_ += frame.size();
    pieces_.push_back(std::move(frame));
  }
}

bool SendQueue::WriteEncrypted(int fd, TlsSession& tls) {
  constexpr size_t kRecordOverheads = 1 << 10;
  while (bytes() > 0) {
    if (wire_.empty()) {
      wire_.reserve(std::min<uint64_t>(bytes_, kEncryptedPerWrite) + kRecordOverheads);
      for (size_t left = kEncryptedPerWrite; left > 0 && bytes_ > 0;) {
        const std::string_view piece = pieces_[first_].view().substr(written_, left);
        if (!tls.Send(piece, &wire_)) return false;
        left -= piece.size();
        Drop(piece.size());
      }
    }
    const ssize_t sent = ::send(fd, wire_.data() + wire_sent_, wire_.size() - wire_sent_,
                                MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return errno == EAGAIN || errno == ENOBUFS;
    wire_sent_ += static_cast<size_t>(sent);
    if (wire_sent_ < wire_.size()) continue;
    wire_.clear();
    wire_sent_ = 0;
  }
  std::string().swap(wire_);
  return true;
}

bool SendQueue::WriteTo(int fd, TlsSession* tls) {
  EndPiece();
  if (tls != nullptr) return WriteEncrypted(fd, *tls);
  while (bytes_ > 0) {
    std::array<iovec, kPiecesPerWrite> parts;
    const size_t count = std::min(parts.size(), pieces_.size() - first_);
    for (size_t i = 0; i < count; ++i) {
      const std::string_view piece = pieces_[first_ + i].view().substr(i == 0 ? written_ : 0);
      parts[i] = {const_cast<char*>(piece.data()), piece.size()};
    }
    msghdr message = {};
    message.msg_iov = parts.data();
    message.msg_iovlen = count;
    const ssize_t sent = ::sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return errno == EAGAIN || errno == ENOBUFS;
    Drop(static_cast<size_t>(sent));
  }
  return true;
}

void SendQueue::EndPiece() {
  if (!last_.empty()) pieces_.emplace_back(std::exchange(last_, {}));
}

void SendQueue::Drop(size_t sent) {
  bytes_ -= sent;
  written_ += sent;
  while (first_ < pieces_.size() && written_ >= pieces_[first_].size()) {
    written_ -= pieces_[first_].size();
    pieces_[first_++] = SharedBytes();
  }
  if (2 * first_ < pieces_.size()) return;
  pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(first_));
  first_ = 0;
  if (pieces_.empty()) pieces_.shrink_to_fit();
}

void SetTcpOptions(int fd) {
  SetOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, 6);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, 3);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
  SetOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 15000);
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
}

int OrDie(int result, const char* what) {
  CHECK(result >= 0, "descriptors of ours are known to the kernel", what, errno);
  return result;
}

}  // namespace homeport::core
