// Keeps one replica running somewhere in the cluster, and alerts on its problems. The position is in the target.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { defineActor, Fault } from 'troupe'
import { actorEnvironment } from '../execution/environment.ts'
import { runReplica } from '../replication/replicate.ts'
import { addressesOf, retainedBytes, Supervision } from '../replication/supervision.ts'
import { raiseAlert } from './report.ts'
import type { Self, TaskDone, TaskFailed } from 'troupe'
import type { TableStatus } from '../replication/replica.ts'
import type { ReplicaSpec, Verified } from '../replication/supervision.ts'

const tickMs = 2000
/** After a replica has stopped with a fault, and between two readings of the retained log. */
const retryMs = 10_000

interface State {
  readonly format: 1
  readonly project: string
  readonly name: string
  id: string
  spec: ReplicaSpec | undefined
  isStopped: boolean
  slot: string | undefined
  resync: string[]
  verifyAtMs: number
  verified: Map<string, Verified>
  /** The ids of the alerts that are firing, by problem. */
  firing: Map<string, string>
}

export interface ReplicaView extends Pick<
  Supervision,
  'slot' | 'fault' | 'changes' | 'rowsCopied' | 'retainedBytes'
> {
  readonly project: string
  readonly name: string
  readonly source: string
  readonly target: string
  readonly node: string
  readonly state: 'starting' | 'running' | 'failed' | 'stopped'
  /** Of the table that is furthest behind, without paused ones. */
  readonly lagMs: number
  readonly excluded?: readonly string[]
  readonly alerts: readonly string[]
  readonly tables: readonly (Omit<TableStatus, 'asOfMs'> & {
    lagMs: number | undefined
    verified: Verified | undefined
  })[]
}

interface Times {
  activatedMs?: number
  retryAtMs?: number
}

type ReplicaSelf = Self<State, Record<never, never>, { live: Supervision; times: Times }>

function initialState(key: string): State {
  const [project = '', name = ''] = key.split('.')
  return {
    format: 1,
    project,
    name,
    id: '',
    spec: undefined,
    isStopped: false,
    slot: undefined,
    resync: [],
    verifyAtMs: 0,
    verified: new Map(),
    firing: new Map(),
  }
}

export const replicaActor = defineActor('pipeline-replica', {
  durable: 'state',
  state: initialState,
  resources: { live: (): Supervision => new Supervision(), times: (): Times => ({}) },
  on: {
    /** Also changes the settings. */
    async start(self: ReplicaSelf, given: ReplicaSpec): Promise<void> {
      const { state } = self
      // The target may not have stored the earlier exclusions yet. Before a slot exists, a new list corrects the old.
      const isCorrected =
        (state.slot ?? self.resources.live.slot) === undefined && (given.exclude?.length ?? 0) > 0
      const kept = state.spec?.exclude?.filter((name) => !isCorrected && !given.include?.includes(name)) ?? []
      const spec = {
        ...given,
        exclude: [...new Set([...kept, ...(given.exclude ?? [])])],
        publication: given.publication ?? state.spec?.publication,
      }
      const isMoved = (['source', 'target', 'schema', 'into'] as const).some(
        (end) => state.spec?.[end] !== spec[end],
      )
      if (isMoved && (state.slot ?? self.resources.live.slot) !== undefined) {
        throw new Fault('replica-conflict', `The replica "${state.name}" has another source or target`, {
          hint: 'Remove it first, or use another name.',
        })
      }
      Object.assign(state, {
        spec,
        isStopped: false,
        verifyAtMs: 0,
        id: state.id || `troupe ${randomUUID()}`,
      })
      // The durable timer activates this entity after a restart or failover.
      self.every(tickMs, 'tick', undefined, { durable: true })
      await self.save()
      run(self, spec)
    },
    async resync(self: ReplicaSelf, table: string): Promise<void> {
      const {
        state,
        resources: { live },
      } = self
      requireSpec(state)
      if (!live.tables.some(({ name }) => name === table))
        throw new Fault('table-unknown', `The replica has no table "${table}" now`, {
          hint: 'See "pipeline replica list".',
        })
      state.resync = [...live.resync.add(table)]
      state.verified.delete(table)
      await self.save()
    },
    /** The first step of a removal. The retained log is still watched. */
    async halt(self: ReplicaSelf): Promise<Pick<State, 'id' | 'slot'> & { spec: ReplicaSpec }> {
      const spec = requireSpec(self.state)
      self.cancel('run')
      self.state.isStopped = true
      await self.save()
      return { spec, id: self.state.id, slot: self.resources.live.slot ?? self.state.slot }
    },
    async removed(self: ReplicaSelf): Promise<void> {
      self.cancel('tick')
      alert(self, new Map())
      Object.assign(self.state, initialState(`${self.state.project}.${self.state.name}`))
      Object.assign(self.resources.live, new Supervision())
      delete self.resources.times.activatedMs
      await self.save()
    },
    tick,
    ended(self: ReplicaSelf, { fault }: Partial<TaskFailed>): void {
      self.resources.live.isRunning = false
      if (fault === undefined) return
      self.resources.live.onFault(fault)
      self.log.warn(`The replica has stopped and is started again: ${fault.message}`)
    },
    measured(self: ReplicaSelf, { value }: Partial<TaskDone<number>>): void {
      self.resources.live.retainedBytes = value
    },
    status: (self: ReplicaSelf): ReplicaView | null =>
      self.state.spec ? viewOf(self, self.state.spec) : null,
  },
})

function requireSpec({ spec, name, project }: State): ReplicaSpec {
  if (spec !== undefined) return spec
  throw new Fault('pipeline-unknown', `There is no replica "${name}" in the project "${project}"`, {
    hint: 'See "pipeline replica list".',
  })
}

function run(self: ReplicaSelf, spec: ReplicaSpec): void {
  const {
    state,
    log,
    resources: { live },
  } = self
  const environment = actorEnvironment(self, state.project)
  Object.assign(live, { id: state.id, isRunning: true })
  for (const table of state.resync) live.resync.add(table)
  function onProgress(line: string): void {
    if (line.startsWith('Warning')) log.warn(line)
    else if (!line.startsWith('Streaming')) log.info(line)
  }
  self.task(
    async (signal) =>
      runReplica({
        ...spec,
        ...(await addressesOf(spec, environment)),
        signal,
        onProgress,
        supervisor: live,
      }),
    { key: 'run', done: 'ended', failed: 'ended', isInterruptible: true },
  )
}

async function tick(self: ReplicaSelf): Promise<void> {
  const {
    state,
    resources: { live, times },
  } = self
  const { spec } = state
  if (spec === undefined) return
  const nowMs = self.now()
  const before = structuredClone(state)
  times.activatedMs ??= nowMs
  const slot = (state.slot = live.slot ?? state.slot)
  if (live.verified !== undefined) {
    for (const [name, isEqual] of live.verified) state.verified.set(name, { atMs: nowMs, isEqual })
    state.verifyAtMs = nowMs + spec.verifyEvery
    live.verified = undefined
  }
  if (nowMs >= (times.retryAtMs ?? 0)) {
    times.retryAtMs = nowMs + retryMs
    if (!live.isRunning && !state.isStopped) run(self, spec)
    live.wantsVerification = spec.verifyEvery > 0 && nowMs >= state.verifyAtMs
    const environment = actorEnvironment(self, state.project)
    if (slot !== undefined)
      self.task(
        async (signal) => retainedBytes((await addressesOf(spec, environment)).source, slot, signal),
        { key: 'measure', done: 'measured', failed: 'measured' },
      )
  }
  state.resync = [...live.resync]
  alert(self, problemsOf(viewOf(self, spec), spec))
  if (!isDeepStrictEqual(before, state)) await self.save()
}

function viewOf(self: ReplicaSelf, { source, target }: ReplicaSpec): ReplicaView {
  const { project, name, slot, verified, firing, isStopped } = self.state
  const { live, times } = self.resources
  const { fault, changes, rowsCopied } = live
  const since = (ms: number | undefined): number | undefined => ms && Math.max(0, Math.round(self.now() - ms))
  const tables = Array.from(live.tables, ({ asOfMs, ...table }) => ({
    ...table,
    lagMs: since(asOfMs),
    verified: verified.get(table.name),
  }))
  const lags = tables.flatMap(({ state, lagMs }) => (state === 'paused' ? [] : (lagMs ?? [])))
  const state = isStopped ? 'stopped' : fault ? 'failed' : live.hasStepped ? 'running' : 'starting'
  const lagMs =
    lags.length === 0 && state !== 'running' ? (since(times.activatedMs) ?? 0) : Math.max(0, ...lags)
  return {
    project,
    name,
    source,
    target,
    node: self.node.name,
    state,
    slot,
    fault,
    lagMs,
    changes,
    rowsCopied,
    retainedBytes: live.retainedBytes,
    excluded: live.excluded,
    alerts: [...firing.keys()],
    tables,
  }
}

/** Undefined where nothing is known yet, as just after a failover. */
function problemsOf(
  { tables, state, lagMs, retainedBytes: bytes }: ReplicaView,
  spec: ReplicaSpec,
): Map<string, boolean | undefined> {
  const otherwise = state === 'running' ? false : undefined
  const isSettled = tables.every((table) => table.state !== 'copying' || table.lagMs !== undefined)
  return new Map([
    ['is behind its source', lagMs > spec.alertLag || otherwise],
    ['retains too much WAL', bytes === undefined ? undefined : bytes > spec.alertWal * 2 ** 20],
    [
      'has a paused table',
      tables.some((table) => table.state === 'paused') || (isSettled ? otherwise : undefined),
    ],
    ['differs from its source', tables.some(({ verified }) => verified?.isEqual === false) || otherwise],
  ])
}

/** Causes may quote data, and are left out. */
function alert(self: ReplicaSelf, problems: ReadonlyMap<string, boolean | undefined>): void {
  const { project, name, firing } = self.state
  for (const problem of new Set([...firing.keys(), ...problems.keys()])) {
    const isFiring = problems.has(problem) && problems.get(problem)
    if (isFiring === undefined || isFiring === firing.has(problem)) continue
    const id = firing.get(problem) ?? randomUUID()
    const title = `Replica ${project}/${name} ${problem}`
    if (!firing.delete(problem)) firing.set(problem, id)
    if (isFiring) self.log.warn(title)
    const text = `See: troupe pipeline replica list --project ${project}`
    raiseAlert(self, {
      source: 'pipelines',
      id,
      severity: 'critical',
      status: isFiring ? 'firing' : 'resolved',
      title,
      text,
    })
  }
}
