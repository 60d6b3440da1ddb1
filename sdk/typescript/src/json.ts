import { HomeportError } from "./errors.js";

const REQUEST_BYTES_MAX = 512 * 1024;
const LONE_SURROGATE = /\p{Surrogate}/gu;

/**
 * Returns a request as JSON, or throws `TOO_LARGE`. Half of a surrogate pair, as `slice` can leave
 * it, becomes U+FFFD. On a WebSocket the server could not attribute either fault to its request.
 */
export function encodeRequest(request: object): string {
  const text = JSON.stringify(request, (_, value: unknown) =>
    typeof value === "string" ? value.replace(LONE_SURROGATE, "\uFFFD") : value,
  );
  if (new TextEncoder().encode(text).length > REQUEST_BYTES_MAX) {
    throw new HomeportError("TOO_LARGE", `a request may have at most ${REQUEST_BYTES_MAX} bytes`);
  }
  return text;
}

/** Returns how long the server may hold a request. */
export function waitOf(args: object): number {
  return "wait_ms" in args && typeof args.wait_ms === "number" ? args.wait_ms : 0;
}
