import { fromProblem, type HomeportError } from "./errors.js";
import type { Operation, Schemas } from "./types.js";

type RequestClass = NonNullable<Schemas["Problem"]["shed_class"]>;

const HIGHEST_FIRST: readonly RequestClass[] = ["sync", "send", "group_send", "bulk"];
const LEVELS_MAX = 10_000;

/** The class that the server gives each route, and the argument that names the acting user. */
const ROUTES: Record<Operation, [RequestClass, ("user" | "from" | "by" | "owner")?]> = {
  hello: ["sync"],
  find: ["sync"],
  show: ["sync"],
  find_handle: ["sync"],
  members: ["sync"],
  sequenced: ["sync"],
  feed: ["sync"],
  handles: ["sync", "owner"],
  sync: ["sync", "user"],
  news: ["sync", "user"],
  mark_read: ["sync", "user"],
  records: ["sync", "user"],
  get_record: ["sync", "user"],
  conversations: ["sync", "user"],
  messages: ["sync", "user"],
  groups: ["sync", "user"],
  new_uin: ["send"],
  claim_name: ["send"],
  create: ["send"],
  create_group: ["send"],
  send: ["send", "from"],
  edit: ["send", "from"],
  recall: ["send", "from"],
  reserve_handle: ["send", "owner"],
  take_handle: ["send", "owner"],
  release_handle: ["send", "owner"],
  register_device: ["send", "user"],
  remove_device: ["send", "user"],
  revoke: ["send"], // The server never sheds it, and a route without a user is never held back.
  set_profile: ["send", "user"],
  delete_user: ["send", "user"],
  ask_contact: ["send", "user"],
  delete_contact: ["send", "user"],
  block_contact: ["send", "user"],
  remark_contact: ["send", "user"],
  put_record: ["send", "user"],
  delete_record: ["send", "user"],
  join: ["send", "user"],
  leave: ["send", "user"],
  add_member: ["send", "by"],
  remove_member: ["send", "by"],
  rename_group: ["send", "by"],
  close_group: ["send", "by"],
  transfer_group: ["send", "by"],
  delete_group: ["send", "by"],
  typing: ["group_send", "from"],
  signals: ["group_send", "user"],
  presence: ["group_send", "user"],
  export: ["bulk", "user"],
};

/** What the server sheds a request by. It is never sent: the server works it out for itself. */
export interface Priority {
  requestClass: RequestClass;
  user?: string;
}

export function priorityOf(operation: Operation, args: object): Priority {
  const fields = args as Record<string, string | undefined>;
  const [requestClass, userField] = ROUTES[operation];
  const user = userField && fields[userField];
  if (operation === "sync" && !fields.snapshot) return { requestClass: "bulk", user };
  if (operation === "send" && fields.group) return { requestClass: "group_send", user };
  return { requestClass, user };
}

/** Remembers which classes the server sheds for which users. See docs/internals/overload.md. */
export class AdmissionLevels {
  /** When the shedding ends, by class and user, least recently learned first. */
  readonly #shedUntil = new Map<string, number>();

  /** Notes the level in a response to one of the user's requests, if it has one. */
  learn(now: number, { user }: Priority, problem: Schemas["Problem"] | undefined): void {
    if (user === undefined || !problem?.shed_class) return;
    const key = `${problem.shed_class}:${user}`;
    const until = Math.max(now + (problem.retry_after_ms ?? 0), this.#shedUntil.get(key) ?? 0);
    this.#shedUntil.delete(key);
    this.#shedUntil.set(key, until);
    for (const [oldest, end] of this.#shedUntil) {
      if (end > now && this.#shedUntil.size <= LEVELS_MAX) break;
      this.#shedUntil.delete(oldest);
    }
  }

  /** Returns the `OVERLOADED` that the server would return, or nothing if it may admit the call. */
  refusal(now: number, { requestClass, user }: Priority): HomeportError | undefined {
    if (user === undefined) return undefined;
    const classes = HIGHEST_FIRST.slice(0, HIGHEST_FIRST.indexOf(requestClass) + 1);
    const until = Math.max(...classes.map((shed) => this.#shedUntil.get(`${shed}:${user}`) ?? 0));
    if (until <= now) return undefined;
    return fromProblem({
      type: "urn:homeport:OVERLOADED",
      title: "OVERLOADED",
      status: 429,
      detail: `not sent, because the server is shedding ${requestClass} requests of user ${user}`,
      retry_after_ms: Math.ceil(until - now),
      shed_class: requestClass,
    });
  }
}
