import type { Range, Store, Table, Tables, Write } from "./store.js";

/** A store that lasts as long as the process or the page. */
export class MemoryStore implements Store {
  readonly #tables = new Map<Table, Map<string, unknown>>();

  get<T extends Table>(table: T, key: string): Promise<Tables[T] | undefined> {
    return Promise.resolve(structuredClone(this.#rows(table).get(key)));
  }

  list<T extends Table>(
    table: T,
    { prefix = "", last = Infinity }: Range = {},
  ): Promise<[string, Tables[T]][]> {
    const rows = [...this.#rows(table)].filter(([key]) => key.startsWith(prefix));
    rows.sort(([a], [b]) => (a < b ? -1 : 1));
    return Promise.resolve(structuredClone(rows.slice(Math.max(0, rows.length - last))));
  }

  commit(writes: readonly Write[]): Promise<void> {
    for (const { table, key, value } of structuredClone(writes)) {
      if (value === undefined) this.#rows(table).delete(key);
      else this.#rows(table).set(key, value);
    }
    return Promise.resolve();
  }

  #rows<T extends Table>(table: T): Map<string, Tables[T]> {
    if (!this.#tables.has(table)) this.#tables.set(table, new Map());
    return this.#tables.get(table) as Map<string, Tables[T]>;
  }
}
