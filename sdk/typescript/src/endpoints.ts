const PENALTY_MS = 30_000;

function normalized(url: string): string {
  return url.replace(/\/+$/, "");
}

/** The URLs of a cluster, and the order in which to try them. */
export class Endpoints {
  /** When each URL last failed, in order of preference. */
  readonly #failedAt = new Map<string, number>();
  readonly #discover: boolean;
  readonly #schemes: RegExp;

  constructor(urls: readonly string[], discover: boolean) {
    if (urls.length === 0) throw new TypeError("urls must name at least one URL");
    for (const url of urls) {
      if (!/^https?:\/\/./.test(url)) throw new TypeError(`${url} is not an HTTP or HTTPS URL`);
      this.#failedAt.set(normalized(url), -Infinity);
    }
    this.#discover = discover;
    this.#schemes = urls.every((url) => url.startsWith("https:")) ? /^https:/ : /^https?:/;
  }

  /**
   * Adds a URL that the cluster announced, and returns it if it may be used. A client that was
   * given only HTTPS URLs never sends its token over HTTP.
   */
  learn(announced: string | null | undefined): string | undefined {
    if (!announced) return undefined;
    const url = normalized(announced);
    if (this.#failedAt.has(url)) return url;
    if (!this.#discover || !this.#schemes.test(url)) return undefined;
    this.#failedAt.set(url, -Infinity);
    return url;
  }

  failed(url: string): void {
    this.#failedAt.set(url, performance.now());
  }

  /**
   * Yields every URL once: the current `hint()` first, and those that failed recently last. Two
   * regions that redirect to each other during a move therefore cause no busy loop.
   */
  *round(hint: () => string | undefined): Generator<string> {
    const tried = new Set<string>();
    for (;;) {
      const forgiven = performance.now() - PENALTY_MS;
      const ranked = [...this.#failedAt]
        .sort(([, a], [, b]) => Math.max(a, forgiven) - Math.max(b, forgiven))
        .map(([url]) => url);
      const next = [hint(), ...ranked].find((url) => url && !tried.has(url));
      if (!next) return;
      tried.add(next);
      yield next;
    }
  }
}
