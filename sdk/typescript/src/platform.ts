/** What differs between browsers and Node.js. The entry point node.ts replaces all of it. */
export const platform = {
  /** Whether `fetch` fails if the server's preflight does not allow one of the headers. */
  enforcesCors: true,
  openSocket: (url: string): WebSocket => new WebSocket(url),
  fillRandom: (array: BigUint64Array<ArrayBuffer>): unknown => crypto.getRandomValues(array),
};

/** Returns a random 64-bit id other than 0, for use as a `client_message_id`. */
export function randomId(): string {
  const array = new BigUint64Array(1);
  platform.fillRandom(array);
  return String(array[0] || 1n);
}
