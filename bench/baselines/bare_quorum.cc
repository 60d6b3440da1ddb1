// bare_quorum measures the data path of a quorum queue without any of its protocol.
//
// A writer sends batches to three replica processes over ZeroMQ. A replica checksums the batches
// that have arrived, writes them to a preallocated file, calls fdatasync and acknowledges them. An
// entry counts when two replicas have acknowledged it. There are no epochs, indexes, readers or
// recovery, and the third replica may fall behind. The result is printed as JSON.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xxhash.h>
#include <zmq.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <string>
#include <vector>

#include "core/flags/flags.h"

namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;
using Microseconds = std::chrono::duration<double, std::micro>;
using Endpoint = std::array<char, 64>;  // Ends with a zero byte.

constexpr int kReplicas = 3;
constexpr int kQuorum = 2;
constexpr size_t kLogBytes = 256 << 20;
constexpr size_t kFlushBytes = 1 << 20;  // A replica flushes once it has written this much.
constexpr size_t kBatchBytes = 64 << 10;
constexpr size_t kBatchHeaderBytes = 16;  // Begins with the number of the batch.
constexpr size_t kEntryHeaderBytes = 24;  // Begins with the number of the entry.
constexpr int kHighWaterMark = 100'000;
constexpr int kSilenceMaxMs = 30'000;

struct Options {
  std::string dir;
  uint64_t entry_bytes = 1024;
  uint64_t in_flight = 1024;
  double seconds = 6;
};

// Ends the process unless `succeeded`. The replicas end with the writer.
void Require(bool succeeded, const char* action) {
  if (succeeded) return;
  fmt::print(stderr, "bare_quorum: cannot {}: {}\n", action, zmq_strerror(errno));
  std::_Exit(1);
}

void* OpenSocket(void* context, int type) {
  void* socket = zmq_socket(context, type);
  Require(socket != nullptr, "open a socket");
  for (const int option : {ZMQ_SNDHWM, ZMQ_RCVHWM}) {
    zmq_setsockopt(socket, option, &kHighWaterMark, sizeof kHighWaterMark);
  }
  return socket;
}

// Frame owns one part of a ZeroMQ message.
class Frame {
 public:
  Frame() { zmq_msg_init(&message_); }
  explicit Frame(size_t bytes) {
    Require(zmq_msg_init_size(&message_, bytes) == 0, "allocate a batch");
  }
  ~Frame() { zmq_msg_close(&message_); }
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;

  char* data() { return static_cast<char*>(zmq_msg_data(&message_)); }
  size_t size() const { return zmq_msg_size(&message_); }

  // Returns false if nothing was received.
  bool Receive(void* socket, int flags) { return zmq_msg_recv(&message_, socket, flags) >= 0; }

  // Sends the bytes without copying them, and keeps them.
  void Send(void* socket, int flags) {
    Frame shared;
    zmq_msg_copy(&shared.message_, &message_);
    Require(zmq_msg_send(&shared.message_, socket, flags) >= 0, "send");
  }

 private:
  zmq_msg_t message_{};
};

// RingLog is an unlinked file that is overwritten in a circle. It is filled with zeros first, so
// that a flush never has to allocate blocks.
class RingLog {
 public:
  explicit RingLog(const std::string& dir) {
    std::string path = dir + "/bare-quorum-XXXXXX";
    fd_ = ::mkstemp(path.data());
    Require(fd_ >= 0 && ::unlink(path.c_str()) == 0, "create a log in --dir");
    const std::vector<char> zeros(kFlushBytes);
    while (offset_ < kLogBytes) Append(zeros.data(), zeros.size());
    Require(::fsync(fd_) == 0, "preallocate the log");
  }
  ~RingLog() { ::close(fd_); }
  RingLog(const RingLog&) = delete;
  RingLog& operator=(const RingLog&) = delete;

  void Append(const char* data, size_t bytes) {
    if (offset_ + bytes > kLogBytes) offset_ = 0;
    const ssize_t written = ::pwrite(fd_, data, bytes, static_cast<off_t>(offset_));
    Require(written == static_cast<ssize_t>(bytes), "write the log");
    offset_ += bytes;
  }

  void Flush() const { Require(::fdatasync(fd_) == 0, "flush the log"); }

 private:
  int fd_ = -1;
  size_t offset_ = 0;
};

// Waits for a batch, stores it and those that have arrived with it, and acknowledges them.
void StoreBatches(void* socket, RingLog* log) {
  std::string writer;  // Its routing id.
  std::vector<uint64_t> numbers;
  for (size_t bytes = 0; bytes < kFlushBytes;) {
    Frame sender;
    if (!sender.Receive(socket, numbers.empty() ? 0 : ZMQ_DONTWAIT)) break;
    writer.assign(sender.data(), sender.size());
    Frame batch;
    Require(batch.Receive(socket, 0) && batch.size() >= kBatchHeaderBytes, "receive a batch");
    std::memcpy(&numbers.emplace_back(), batch.data(), sizeof(uint64_t));
    [[maybe_unused]] const volatile uint64_t checksum = XXH3_64bits(batch.data(), batch.size());
    log->Append(batch.data(), batch.size());
    bytes += batch.size();
  }
  log->Flush();
  for (const uint64_t number : numbers) {
    Require(zmq_send(socket, writer.data(), writer.size(), ZMQ_SNDMORE) >= 0, "acknowledge");
    Require(zmq_send(socket, &number, sizeof number, 0) >= 0, "acknowledge");
  }
}

// Writes the replica's endpoint to `ready_fd` once its log is preallocated, and then serves.
[[noreturn]] void RunReplica(const std::string& dir, int ready_fd) {
  RingLog log(dir);
  void* socket = OpenSocket(zmq_ctx_new(), ZMQ_ROUTER);
  Require(zmq_bind(socket, "tcp://127.0.0.1:*") == 0, "listen");
  Endpoint endpoint{};
  size_t length = endpoint.size();
  zmq_getsockopt(socket, ZMQ_LAST_ENDPOINT, endpoint.data(), &length);
  Require(::write(ready_fd, endpoint.data(), endpoint.size()) > 0, "report the endpoint");
  for (;;) StoreBatches(socket, &log);
}

struct Replica {
  pid_t pid = 0;
  Endpoint endpoint{};
};

// Forks a replica and waits until it is ready. Call it before this process has threads.
Replica StartReplica(const std::string& dir) {
  std::array<int, 2> ready{};
  Require(::pipe(ready.data()) == 0, "create a pipe");
  Replica replica;
  replica.pid = ::fork();
  Require(replica.pid >= 0, "fork");
  if (replica.pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::close(ready[0]);
    RunReplica(dir, ready[1]);
  }
  ::close(ready[1]);
  // A replica that fails has printed the reason.
  if (::read(ready[0], replica.endpoint.data(), replica.endpoint.size()) <= 0) std::_Exit(1);
  ::close(ready[0]);
  return replica;
}

// Writer keeps a window of entries in flight and counts those that a quorum has acknowledged.
class Writer {
 public:
  Writer(const Options& options, const std::array<Replica, kReplicas>& replicas)
      : stride_(kEntryHeaderBytes + options.entry_bytes),
        batch_max_(std::max<uint64_t>(1, (kBatchBytes - kBatchHeaderBytes) / stride_)),
        batch_min_(std::clamp<uint64_t>(options.in_flight / 8, 1, batch_max_)),
        window_(options.in_flight),
        buffer_(kBatchHeaderBytes + batch_max_ * stride_) {
    void* context = zmq_ctx_new();
    for (const Replica& replica : replicas) {
      void* socket = OpenSocket(context, ZMQ_DEALER);
      Require(zmq_connect(socket, replica.endpoint.data()) == 0, "connect");
      sockets_.push_back({socket, 0, ZMQ_POLLIN, 0});
    }
  }

  // Fills the window, waits for an acknowledgement and commits what has a quorum.
  void Step() {
    while (window_ >= batch_min_) SendBatch(std::min(window_, batch_max_));
    ReceiveAcknowledgements();
    while (!batches_.empty() && batches_.front().acknowledgements >= kQuorum) {
      const Batch& batch = batches_.front();
      latencies_.emplace_back(Clock::now() - batch.sent);
      committed_ += batch.entries;
      window_ += batch.entries;
      batches_.pop_front();
      ++first_batch_;
    }
  }

  uint64_t committed() const { return committed_; }

  // Returns a percentile below 100 of the batches' latencies. Requires committed() > 0.
  Microseconds Latency(size_t percentile) {
    std::sort(latencies_.begin(), latencies_.end());
    return latencies_[latencies_.size() * percentile / 100];
  }

 private:
  struct Batch {
    uint64_t entries = 0;
    Clock::time_point sent;
    int acknowledgements = 0;
  };

  void SendBatch(uint64_t entries) {
    const uint64_t number = first_batch_ + batches_.size();
    std::memcpy(buffer_.data(), &number, sizeof number);
    size_t bytes = kBatchHeaderBytes;
    for (uint64_t i = 0; i < entries; ++i, ++next_entry_, bytes += stride_) {
      std::memset(&buffer_[bytes], 'x', stride_);
      std::memcpy(&buffer_[bytes], &next_entry_, sizeof next_entry_);
    }
    Frame frame(bytes);
    std::memcpy(frame.data(), buffer_.data(), bytes);
    for (const zmq_pollitem_t& item : sockets_) frame.Send(item.socket, ZMQ_DONTWAIT);
    batches_.push_back({entries, Clock::now(), 0});
    window_ -= entries;
  }

  void ReceiveAcknowledgements() {
    const int ready = zmq_poll(sockets_.data(), kReplicas, kSilenceMaxMs);
    if (ready == 0) errno = ETIMEDOUT;
    Require(ready > 0 || errno == EINTR, "wait for the replicas");
    for (const zmq_pollitem_t& item : sockets_) {
      if (item.revents == 0) continue;
      uint64_t number = 0;
      while (zmq_recv(item.socket, &number, sizeof number, ZMQ_DONTWAIT) > 0) {
        if (number >= first_batch_) ++batches_[number - first_batch_].acknowledgements;
      }
    }
  }

  const uint64_t stride_;     // The bytes of an entry with its header.
  const uint64_t batch_max_;  // The most entries in a batch.
  const uint64_t batch_min_;  // The writer waits until the window has room for this many.
  uint64_t window_;           // How many more entries may be in flight.
  std::vector<char> buffer_;
  std::vector<zmq_pollitem_t> sockets_;
  std::deque<Batch> batches_;  // Sent and not committed, oldest first.
  uint64_t first_batch_ = 0;   // The number of batches_.front().
  uint64_t next_entry_ = 0;
  uint64_t committed_ = 0;
  std::vector<Microseconds> latencies_;
};

void Measure(const Options& options) {
  std::array<Replica, kReplicas> replicas;
  for (Replica& replica : replicas) replica = StartReplica(options.dir);
  Writer writer(options, replicas);
  const Clock::time_point begun = Clock::now();
  Seconds elapsed{0};
  while (elapsed.count() < options.seconds || writer.committed() == 0) {
    writer.Step();
    elapsed = Clock::now() - begun;
  }
  for (const Replica& replica : replicas) {
    ::kill(replica.pid, SIGKILL);
    ::waitpid(replica.pid, nullptr, 0);
  }
  fmt::print("{{\"entries_per_s\": {:.0f}, \"p50_us\": {:.0f}, \"p99_us\": {:.0f}}}\n",
             static_cast<double>(writer.committed()) / elapsed.count(), writer.Latency(50).count(),
             writer.Latency(99).count());
}

}  // namespace

int main(int argc, char** argv) {
  namespace flags = homeport::flags;
  Options options;
  flags::App app("Measure the bare data path of a queue that flushes on two of three replicas");
  app.add_option("--dir", options.dir, "An existing directory for the logs")->required();
  app.add_option("--size", options.entry_bytes, "The size of an entry in bytes")
      ->capture_default_str()
      ->check(flags::Range(uint32_t{1}, uint32_t{kFlushBytes}));
  app.add_option("--inflight", options.in_flight, "The maximum number of entries in flight")
      ->capture_default_str()
      ->check(flags::PositiveNumber());
  app.add_option("--seconds", options.seconds, "The duration of the measurement")
      ->capture_default_str()
      ->check(flags::PositiveNumber());
  if (const auto exit_code = app.Parse(argc, argv)) return *exit_code;
  Measure(options);
  return 0;
}
