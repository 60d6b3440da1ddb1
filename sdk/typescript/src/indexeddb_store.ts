import { HomeportError } from "./errors.js";
import type { Range, Store, Table, Tables, Write } from "./store.js";

const ROWS = "rows";
/** A page that is being reloaded may hold its lock for a moment longer. */
const LOCK_WAIT_MS = 3000;

function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error ?? new Error("an IndexedDB request failed"));
  });
}

/** Takes a Web Lock, where the platform has them, and returns the function that releases it. */
function lock(name: string): Promise<() => void> {
  if (typeof navigator === "undefined" || !navigator.locks) return Promise.resolve(() => {});
  return new Promise((resolve, reject) => {
    const hold = () => new Promise<void>((release) => resolve(release));
    navigator.locks
      .request(`homeport/${name}`, { signal: AbortSignal.timeout(LOCK_WAIT_MS) }, hold)
      .catch(() => reject(new HomeportError("TAKEN", `the store ${name} is open in another tab`)));
  });
}

/** A browser's durable store. */
export class IndexedDbStore implements Store {
  readonly #database: IDBDatabase;
  readonly #unlock: () => void;

  /** Opens or creates the database `name`. Rejects with `TAKEN` if another tab has it open. */
  static async open(name: string): Promise<IndexedDbStore> {
    const unlock = await lock(name);
    try {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => request.result.createObjectStore(ROWS);
      return new IndexedDbStore(await resultOf(request), unlock);
    } catch (error) {
      unlock();
      throw error;
    }
  }

  private constructor(database: IDBDatabase, unlock: () => void) {
    this.#database = database;
    this.#unlock = unlock;
  }

  async get<T extends Table>(table: T, key: string): Promise<Tables[T] | undefined> {
    return (await resultOf(this.#reader().get([table, key]))) as Tables[T] | undefined;
  }

  async list<T extends Table>(
    table: T,
    { prefix = "", last = Infinity }: Range = {},
  ): Promise<[string, Tables[T]][]> {
    const range = IDBKeyRange.bound([table, prefix], [table, `${prefix}\uFFFF`]);
    const request = this.#reader().openCursor(range, "prev");
    const rows: [string, Tables[T]][] = [];
    for (;;) {
      const cursor = await resultOf(request);
      if (!cursor || rows.length >= last) return rows.reverse();
      rows.push([(cursor.key as [T, string])[1], cursor.value as Tables[T]]);
      cursor.continue();
    }
  }

  commit(writes: readonly Write[]): Promise<void> {
    return new Promise((resolve, reject) => {
      const transaction = this.#database.transaction(ROWS, "readwrite", { durability: "strict" });
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error ?? new Error("the commit was aborted"));
      const rows = transaction.objectStore(ROWS);
      try {
        for (const { table, key, value } of writes) {
          if (value === undefined) rows.delete([table, key]);
          else rows.put(value, [table, key]);
        }
      } catch (error) {
        transaction.abort();
        throw error;
      }
    });
  }

  /** Closes the database. Close its client first. */
  close(): void {
    this.#database.close();
    this.#unlock();
  }

  #reader(): IDBObjectStore {
    return this.#database.transaction(ROWS).objectStore(ROWS);
  }
}
