// The shapes of the JSON that the page reads. docs/operate/console.md and docs/reference/cli.md
// describe the keys.

/**
 * @typedef {object} Session
 * @property {string} cluster
 * @property {string} version
 * @property {string} who
 * @property {string | null} role Null if only the cluster knows it, or if there are no roles.
 * @property {boolean} read_only
 * @property {boolean} prometheus
 * @property {number} window_seconds
 */

/**
 * @typedef {{region: string | null, cause: string, detail: string, runbook: string}} Alert
 * @typedef {{replica: number, zone: string, up: boolean, why_not?: string}} Replica
 * @typedef {{node: number, zone: string, up: boolean, state: string, primary_of: number[],
 *            lag_entries: number}} ClusterNode
 * @typedef {{order: string, on: boolean, by: string, at: string, to?: string[]}} Order
 * @typedef {{at: string, of: string, entries: number, seconds: number, heard_ms_ago: number}} Lag
 * @typedef {{process: string, version: string | null, config_differs: string[]}} ProcessVersion
 */

/**
 * @typedef {object} Region
 * @property {string} region
 * @property {string} [directory] The prefix of its processes' names.
 * @property {boolean} up
 * @property {boolean} ready
 * @property {boolean} accepts_writes
 * @property {string} [writes_refused]
 * @property {Replica[]} replicas
 * @property {ClusterNode[]} nodes
 * @property {Order[]} orders
 * @property {{heir: string, tail_known: boolean, tail_left: number}} [dead]
 */

/**
 * @typedef {{regions: Region[], lag: Lag[], warnings: string[], versions: ProcessVersion[]}} Status
 * @typedef {{at: string, alerts: Alert[], status: Status}} Overview
 * @typedef {{id: string, title: string, unit: string,
 *            series: {label: string, values: (number | null)[]}[]}} Chart
 * @typedef {{source: string, times: number[], charts: Chart[]}} Series
 * @typedef {{number: number, kept_by: string, kind: string, what: string, by: string,
 *            begun_at: string, changed_at: string, state: string, silent: boolean,
 *            counts: Record<string, number>, lines: string[]}} JournalRecord
 * @typedef {{history: JournalRecord[]}} Journal
 * @typedef {{plan: string, action: string, summary: string, command: string, confirm: string,
 *            facts: any}} Plan
 * @typedef {{job: number, command: string, begun_at: string, state: string, messages?: string,
 *            result?: Record<string, unknown>}} Job
 */

/**
 * The latest state of something that is polled. After a failure, `value` keeps the last success.
 * @template T
 * @typedef {{value: T | null, at: number, error: Error | null}} Reading
 */

/**
 * What a view gets from the page around it.
 * @typedef {object} Context
 * @property {Session} session
 * @property {URLSearchParams} parameters Those of the address after `#/VIEW?`.
 * @property {AbortSignal} signal Aborted when the operator leaves the view.
 * @property {(show: (reading: Reading<Overview>) => void) => void} onOverview Calls `show` now
 *   and after every poll of the cluster's state.
 */

export {};
