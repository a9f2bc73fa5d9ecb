// The durable singleton that holds the loop's knowledge: incidents, outcomes, runbooks and settings.
import { Fault, defineActor } from 'troupe'
import { keyOf } from '../finding.ts'
import { isRecordKey, recordsOf, tableOf } from './records.ts'
import type { Records, Table } from './records.ts'
import type { ThreadProfile } from 'troupe'
import type { Mode } from '../config.ts'
import type { Attempt, Incident, Outcome } from '../incident.ts'

/** Incidents that are kept. Older closed ones remain only in the ledger. */
const incidentsKeptMax = 500
/** Incidents that can be open at once. */
const openIncidentsMax = 100
/** Attempts that are kept for ranking, cooldowns and the budget. */
const attemptsKeptMax = 2_000
/** Runbooks of the healing app. */
const runbooksMax = 100
/** How long a change to the healing store can be retried, which also bounds clock skew. */
const changeAgeMsMax = 600_000

/** Messages that healing has set aside. With this many, it restarts no stuck actor. */
const setAsideMessagesMax = 100
/** Silences of the healing app. */
const silencesMax = 100

export const storePath = 'healing/store'

export interface PoolSize {
  readonly size: number
  /** The size before the first resize, to which a restarted pool returns. */
  readonly declared: number
}

export interface Runbook {
  readonly name: string
  readonly title: string
  readonly text: string
}

export interface AttemptRecord extends Pick<Attempt, 'approval' | 'atMs'> {
  readonly action: string
  readonly kind: string
  readonly subject: string
  readonly definition: string | undefined
  readonly outcome: Outcome | undefined
}

/** What has been published about an incident. */
export interface Receipts {
  /** The ledger index of each timeline entry. */
  readonly ledger: readonly number[]
  readonly alerts: readonly string[]
  /** Taken when the incident opened. */
  readonly profile?: ThreadProfile
}

export interface StoredIncident {
  readonly incident: Incident
  readonly receipts: Receipts
}

interface Controls {
  readonly mode?: Mode
  readonly budget?: number
}

/** An absent `value` deletes the entry. */
export type Change =
  | { readonly type: 'incident'; readonly value: Incident }
  | { readonly type: 'receipts'; readonly id: number; readonly value: Partial<Receipts> }
  | { readonly type: 'published'; readonly id: number }
  | { readonly type: 'controls'; readonly value: Controls }
  | { readonly type: 'poolSizes'; readonly key: string; readonly value?: PoolSize | undefined }
  | { readonly type: 'runbooks'; readonly key: string; readonly value?: Runbook }
  | { readonly type: 'settings'; readonly key: string; readonly value?: unknown }

export interface Commit {
  readonly id: string
  readonly atMs: number
  readonly change: Change
}

export interface StoreView extends Controls {
  readonly open: readonly Incident[]
  readonly poolSizes: ReadonlyMap<string, PoolSize>
  /** Absent while the store runs on a node of an earlier release. */
  readonly silences?: ReadonlyMap<string, Records['silence']>
  readonly guards?: ReadonlyMap<string, Records['guard']>
}

interface StoreState {
  controls: Controls
  lastId: number
  readonly incidents: Map<number, StoredIncident>
  readonly unpublished: Set<number>
  readonly attempts: Map<string, AttemptRecord>
  readonly poolSizes: Map<string, PoolSize>
  readonly runbooks: Map<string, Runbook>
  readonly settings: Map<string, unknown>
  /** Recent commits, so that a retry gets the same answer. */
  readonly commits: Map<string, { readonly atMs: number; readonly lastId: number }>
}

export const store = defineActor('healing-store', {
  version: 1,
  state: (): StoreState => ({
    controls: {},
    lastId: 0,
    incidents: new Map(),
    unpublished: new Set(),
    attempts: new Map(),
    poolSizes: new Map(),
    runbooks: new Map(),
    settings: new Map(),
    commits: new Map(),
  }),
  events: {
    committed(state, { id, atMs, change }: Commit) {
      apply(state, change)
      state.commits.set(id, { atMs, lastId: state.lastId })
      for (const [key, commit] of state.commits)
        if (atMs - commit.atMs > 2 * changeAgeMsMax) state.commits.delete(key)
    },
  },
  snapshots: { deletesEvents: true },
  internal: ['commit', 'records'],
  on: {
    /** Returns the ID of the newest incident. */
    async commit(self, request: Commit): Promise<number> {
      const commit = request
      const earlier = self.state.commits.get(commit.id)
      if (earlier !== undefined) return earlier.lastId
      if (Math.abs(self.now() - commit.atMs) > changeAgeMsMax) {
        throw new Fault('message-forbidden', 'Cannot accept a change to the healing store: it has expired', {
          hint: "Synchronize the nodes' clocks.",
        })
      }
      validate(self.state, commit.change)
      await self.persist('committed', commit)
      return self.state.lastId
    },
    view: ({ state }): StoreView => ({
      ...state.controls,
      open: openIncidents(state),
      poolSizes: new Map(state.poolSizes),
      silences: recordsOf(state.settings, 'silence'),
      guards: recordsOf(state.settings, 'guard'),
    }),
    incident: ({ state }, id: number): StoredIncident | undefined => state.incidents.get(id),
    /** Newest first, without evidence. */
    incidents: ({ state }): Incident[] =>
      Array.from(state.incidents.values(), ({ incident }) => ({
        ...incident,
        evidence: undefined,
      })).toReversed(),
    unpublished: ({ state }): StoredIncident[] =>
      [...state.unpublished].flatMap((id) => state.incidents.get(id) ?? []),
    attempts: ({ state }): AttemptRecord[] => [...state.attempts.values()],
    runbooks: ({ state }): Runbook[] => [...state.runbooks.values()],
    settings: ({ state }): Map<string, unknown> =>
      new Map([...state.settings].filter(([key]) => !isRecordKey(key))),
    records: ({ state }, table: Table): Map<string, unknown> => recordsOf(state.settings, table),
  },
})

function openIncidents({ incidents, unpublished }: StoreState): Incident[] {
  return [...unpublished]
    .flatMap((id) => incidents.get(id)?.incident ?? [])
    .filter(({ closedMs }) => closedMs === undefined)
}

function validate(state: StoreState, change: Change): void {
  const isNewRunbook =
    change.type === 'runbooks' && change.value !== undefined && !state.runbooks.has(change.key)
  if (isNewRunbook && state.runbooks.size >= runbooksMax)
    throw new Fault('runbooks-full', `Cannot keep more than ${runbooksMax} runbooks`, {
      hint: 'Remove or merge some.',
    })
  if (change.type === 'settings' && change.value !== undefined) validateRecord(state, change.key)
  if (change.type !== 'incident') return
  const { id, revision, cause } = change.value
  if (id !== 0) {
    if (state.incidents.get(id)?.incident.revision === revision) return
    throw new Fault('incident-conflict', `Cannot update incident ${id}: it has changed`, {
      hint: 'Try again.',
    })
  }
  const open = openIncidents(state)
  const same = open.find((other) => keyOf(other.cause) === keyOf(cause))
  if (same !== undefined) {
    throw new Fault('incident-exists', `Incident ${same.id} is already open for "${cause.subject}"`, {
      hint: 'Wait for it to close, or dismiss it.',
    })
  }
  // Some capacity is reserved, so that an operator can still act during a flood of symptoms.
  if (open.length >= (cause.kind === 'request' ? openIncidentsMax : openIncidentsMax - 10)) {
    throw new Fault('incidents-full', `Cannot open an incident: ${open.length} are open`, {
      hint: 'Resolve some, or leave noisy actors out with healing.ignore.',
    })
  }
}

function validateRecord({ settings }: StoreState, key: string): void {
  const table = tableOf(key)
  if (settings.has(key) || (table !== 'message' && table !== 'silence')) return
  const limit = table === 'message' ? setAsideMessagesMax : silencesMax
  if (recordsOf(settings, table).size < limit) return
  throw new Fault('healing-store-full', `Cannot keep more than ${limit} ${table}s`, {
    hint: 'Use "healing replay", "healing discard" or "healing unsilence".',
  })
}

function apply(state: StoreState, change: Change): void {
  switch (change.type) {
    case 'incident':
      return putIncident(state, change.value)
    case 'receipts': {
      const stored = state.incidents.get(change.id)
      if (stored !== undefined)
        state.incidents.set(change.id, { ...stored, receipts: { ...stored.receipts, ...change.value } })
      return
    }
    case 'published':
      state.unpublished.delete(change.id)
      for (const id of state.incidents.keys())
        if (state.incidents.size > incidentsKeptMax && !state.unpublished.has(id)) state.incidents.delete(id)
      return
    case 'controls':
      state.controls = { ...state.controls, ...change.value }
      return
    default: {
      const table: Map<string, unknown> = state[change.type]
      if (change.value === undefined) table.delete(change.key)
      else table.set(change.key, change.value)
    }
  }
}

function putIncident(state: StoreState, given: Incident): void {
  const id = given.id === 0 ? ++state.lastId : given.id
  const receipts = state.incidents.get(id)?.receipts ?? { ledger: [], alerts: [] }
  state.incidents.set(id, { incident: { ...given, id, revision: given.revision + 1 }, receipts })
  state.unpublished.add(id)
  const attempt = given.attempts.at(-1)
  if (attempt === undefined) return
  const { kind, subject, actor } = given.cause
  const { approval, atMs, outcome, option } = attempt
  state.attempts.set(attempt.id, {
    action: option.action,
    kind,
    subject,
    definition: actor?.definition,
    approval,
    atMs,
    outcome,
  })
  if (state.attempts.size > attemptsKeptMax)
    state.attempts.delete(state.attempts.keys().next().value as string)
}
