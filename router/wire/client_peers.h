// Client peers: a RouterSocket's PeerId as a number and back, without a table that would have to be
// bounded.
//
// ZeroMQ's own identities have 5 bytes. The listener replaces a longer one than fits.
#pragma once

#include <cstdint>
#include <optional>

#include "core/bytes.h"
#include "router/wire/wire.h"

namespace homeport::router {

inline constexpr size_t kPeerBytesMax = 7;

inline std::optional<ClientPeer> ClientPeerOf(const core::PeerId& id) {
  if (id.empty() || id.size() > kPeerBytesMax) return std::nullopt;
  uint64_t number = id.size();
  for (const char c : id) number = number << 8 | static_cast<unsigned char>(c);
  return ClientPeer(number << 8 * (kPeerBytesMax - id.size()));
}

// The five highest bits name the node that a forwarded request's client is connected to. They are 0
// for a request that was not forwarded. The identity, and with it a sealed role, is unchanged.
inline constexpr int kEntryNodeShift = 59;
constexpr ClientPeer PeerAtNode(ClientPeer peer, uint8_t node) {
  return ClientPeer((peer.value() & ((uint64_t{1} << kEntryNodeShift) - 1)) |
                    uint64_t{node} << kEntryNodeShift);
}
constexpr uint8_t EntryNodeOf(ClientPeer peer) {
  return static_cast<uint8_t>(peer.value() >> kEntryNodeShift);
}

inline core::PeerId PeerIdOf(ClientPeer peer) {
  const size_t size = peer.value() >> 8 * kPeerBytesMax & kPeerBytesMax;
  core::PeerId id;
  for (size_t i = 0; i < size; ++i) {
    id += static_cast<char>(peer.value() >> 8 * (kPeerBytesMax - 1 - i));
  }
  return id;
}

}  // namespace homeport::router
