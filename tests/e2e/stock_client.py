"""A client that uses ZeroMQ's own library, which has no TLS. It needs the module zmq.

stock_client.py ENDPOINT DEALER|REQ TOKEN prints the outcomes of three requests: a greeting, a
command without the token, and the command with it. It prints "closed" if the handshake fails.
"""

import sys

import zmq

import wire

WAIT_MS = 60_000


def main(endpoint, kind, token):
    sock = zmq.Context().socket(getattr(zmq, kind))
    sock.linger = 0
    sock.rcvtimeo = WAIT_MS
    events = sock.get_monitor_socket(zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED)
    events.rcvtimeo = WAIT_MS
    sock.connect(endpoint)
    if int.from_bytes(events.recv_multipart()[0][:2], sys.byteorder) == zmq.EVENT_DISCONNECTED:
        print("closed")
        return
    requests = ((wire.HELLO, ""), (wire.NEW_UIN, ""), (wire.NEW_UIN, token))
    for number, (tag, shown) in enumerate(requests, 1):
        sock.send(wire.request(tag, number, shown))
        print(wire.outcome(sock.recv()))


if __name__ == "__main__":
    main(*sys.argv[1:])
