import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { WebSocketServer, type WebSocket } from "ws";
import type { Schemas } from "../src/node.js";

type Fields = Record<string, unknown>;
/** A handler returns a response, "drop" to cut the connection, or "silence". */
type Handler = (args: Fields, count: number) => Fields | "drop" | "silence" | undefined;

export function problem(title: string, status: number, fields: Fields = {}): Fields {
  return { error: { type: `urn:homeport:${title}`, title, status, detail: "scripted", ...fields } };
}

/** A scripted gateway on the loopback interface. All HTTP requests go to the handler `http`. */
export class FakeGateway {
  url = "";
  readonly inbox: Schemas["Message"][] = [];
  readonly #calls = new Map<string, Fields[]>();

  private constructor(readonly handlers: Record<string, Handler | undefined>) {}

  static async start(t: TestContext, handlers: Record<string, Handler | undefined> = {}) {
    const gateway = new FakeGateway(handlers);
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        const token = request.headers.authorization;
        const timeout_ms = request.headers["homeport-timeout-ms"];
        const result = gateway.#handle("http", { target: request.url, token, timeout_ms, body });
        if (result === "drop") response.destroy();
        if (typeof result === "string") return;
        const error = result.error as Schemas["Problem"] | undefined;
        const type = error ? "application/problem+json" : "application/json";
        response.writeHead(error?.status ?? 200, { "Content-Type": type });
        response.end(JSON.stringify(error ?? result));
      });
    });
    new WebSocketServer({ server }).on("connection", (socket) => {
      socket.on("message", (data: Buffer) => gateway.#serve(socket, data.toString()));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
    gateway.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return gateway;
  }

  /** Returns one argument of every call with this name so far, or its arrival time for `at`. */
  seen(name: string, argument = "user"): unknown[] {
    return (this.#calls.get(name) ?? []).map((args) => args[argument]);
  }

  #serve(socket: WebSocket, frame: string): void {
    const { id, timeout_ms, ...request } = JSON.parse(frame) as Record<string, Fields>;
    for (const [name, args] of Object.entries(request)) {
      const result = this.#handle(name, { ...args, timeout_ms });
      if (result === "drop") socket.terminate();
      if (typeof result === "string") return;
      socket.send(JSON.stringify(result.error || !id ? { id, ...result } : { id, [name]: result }));
    }
  }

  #handle(name: string, args: Fields) {
    const calls = [...(this.#calls.get(name) ?? []), { ...args, at: performance.now() }];
    this.#calls.set(name, calls);
    return this.handlers[name]?.(args, calls.length) ?? this.#usual(name, args);
  }

  #usual(name: string, args: Fields): Fields {
    if (name === "register_device") return { device: this.seen(name).length };
    if (name !== "sync") return {};
    const messages = this.inbox.slice(Number(args.snapshot));
    return { snapshot: String(this.inbox.length), contacts: [], conversations: [], messages };
  }
}
