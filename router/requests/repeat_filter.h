// RepeatFilter: tells requests that came again from new ones. The same connection and number is the
// same request.
//
//   new --Wait--> waiting --StopWaiting--> new
//   new --RememberAnswered--> answered --(Forget, or many later ones)--> new
//
// Pure; not thread safe.
#pragma once

#include <xxhash.h>

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>

#include "router/requests/long_polls.h"

namespace homeport::router {

// Whose answer it is.
struct RequestOrigin {
  ClientPeer peer;
  uint64_t number = 0;
  auto operator<=>(const RequestOrigin&) const = default;
};

class RepeatFilter {
 public:
  // `secret`: not known to clients, who choose their numbers and might make them all collide.
  RepeatFilter(size_t answered_max, std::string_view secret)
      : answered_max_(answered_max),
        waiting_(0, Hash{XXH3_64bits(secret.data(), secret.size())}),
        answered_(0, waiting_.hash_function()) {}

  // It waits for its answer, or had it a short while ago and needs no other.
  bool IsRepeated(const RequestOrigin& origin) const {
    return waiting_.contains(origin) || answered_.contains(origin);
  }
  void Wait(const RequestOrigin& origin) { waiting_.insert(origin); }
  void StopWaiting(const RequestOrigin& origin) { waiting_.erase(origin); }
  void RememberAnswered(const RequestOrigin& origin) {
    answered_.insert(origin);
    answered_by_age_.push_back(origin);
    if (answered_by_age_.size() <= answered_max_) return;
    answered_.erase(answered_by_age_.front());
    answered_by_age_.pop_front();
  }
  // Its answer was lost. Its place in answered_by_age_ goes with its age.
  void Forget(const RequestOrigin& origin) { answered_.erase(origin); }

 private:
  struct Hash {
    using is_avalanching = void;
    size_t operator()(const RequestOrigin& origin) const {
      const uint64_t words[] = {origin.peer.value(), origin.number};
      return XXH3_64bits_withSeed(words, sizeof words, seed);
    }
    uint64_t seed;
  };
  using Origins = boost::unordered_flat_set<RequestOrigin, Hash>;  // never walked

  const size_t answered_max_;
  Origins waiting_;
  Origins answered_;  // the latest
  std::deque<RequestOrigin> answered_by_age_;
};

}  // namespace homeport::router
