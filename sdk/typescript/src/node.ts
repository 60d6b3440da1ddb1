// The entry point for Node.js, whose version 18 has neither a WebSocket nor a global `crypto`.
import { randomFillSync } from "node:crypto";
import NodeSocket from "ws";
import { platform } from "./platform.js";

platform.fillRandom = randomFillSync;
platform.enforcesCors = false;
platform.openSocket = (url) => {
  const socket = new NodeSocket(url);
  const close = socket.close.bind(socket);
  socket.close = (code) => {
    close(code);
    // A closing handshake with a silent server would keep the process alive for 30 s.
    setTimeout(() => socket.terminate(), 1000).unref();
  };
  return socket as unknown as WebSocket;
};

export * from "./index.js";
