"""A few messages of client.capnp and of the queue's protocol, without a Cap'n Proto library.

`capnp compile -ocapnp FILE` prints the offsets and the union tags that are used here.
"""

import struct

VERSION = 1
HELLO, NEW_UIN = 0, 1  # Requests to a gateway.
RESPONSES = {0: "error", 1: "hello", 2: "uin"}
ERRORS = {13: "REFUSED", 14: "UNAUTHENTICATED"}
TRIM, STATUS = 3, 5  # Requests to a replica.


def struct_pointer(data_words, pointers):
    """Points to the struct that directly follows it."""
    return struct.pack("<IHH", 0, data_words, pointers)


def segment(words):
    return struct.pack("<II", 0, len(words) // 8) + words


def request(tag, number=1, token=""):
    """Returns a request to a gateway that has no arguments."""
    data = struct.pack("<HH4xQ", VERSION, tag, number)
    token_pointer = struct.pack("<II", 1, len(token) << 3 | 2)
    return segment(struct_pointer(2, 4) + data + bytes(24) + token_pointer
                   + token.encode() + bytes(-len(token) % 8))


def outcome(response):
    """Returns the kind of a gateway's response, or the name of its error."""
    data_words, = struct.unpack_from("<H", response, 12)
    tag, = struct.unpack_from("<H", response, 18)
    if RESPONSES.get(tag) != "error":
        return RESPONSES.get(tag, f"response {tag}")
    pointer_at = 16 + 8 * data_words
    offset, = struct.unpack_from("<i", response, pointer_at)
    code, = struct.unpack_from("<H", response, pointer_at + 8 + 8 * (offset >> 2))
    return ERRORS.get(code, f"error {code}")


def replica_status():
    return segment(struct_pointer(1, 0) + struct.pack("<HH4x", VERSION, STATUS))


def replica_trim(incarnation, shard, through):
    return segment(struct_pointer(1, 1) + struct.pack("<HH4x", VERSION, TRIM)
                   + struct_pointer(2, 0) + struct.pack("<QQ", incarnation << 16 | shard, through))
