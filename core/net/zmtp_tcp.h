// What zmtp_router.h and zmtp_dealers.h share: the TCP connection under a ZmtpSession.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.h"

namespace homeport::core {

class TlsSession;

// Bytes on their way to a peer. Large frames are not copied; when it is empty it holds no memory.
class SendQueue {
 public:
  uint64_t bytes() const { return bytes_ + wire_.size() - wire_sent_; }
  void Add(std::string_view small);
  void AddMessage(std::vector<SharedBytes> frames);
  // Adds bytes that TLS itself has produced. They go out as they are, before the unencrypted ones.
  void AddWire(std::string_view bytes) { wire_.append(bytes); }
  // As much as goes at once, through `tls` if that is not null. False: the connection is lost.
  bool WriteTo(int fd, TlsSession* tls = nullptr);

 private:
  bool WriteEncrypted(int fd, TlsSession& tls);
  void EndPiece();
  void Drop(size_t sent);

  std::vector<SharedBytes> pieces_;  // from first_ on
  std::string last_;                 // what follows them
  size_t first_ = 0;
  size_t written_ = 0;  // of the first piece
  uint64_t bytes_ = 0;
  std::string wire_;  // These bytes are encrypted already.
  size_t wire_sent_ = 0;
};

// No delay. And as core/socket.cc: a machine that vanished without a word is noticed after about 15
// seconds; so is a peer that takes nothing for as long.
void SetTcpOptions(int fd);

// The result of a system call that only a bug of ours makes fail.
int OrDie(int result, const char* what);

}  // namespace homeport::core
