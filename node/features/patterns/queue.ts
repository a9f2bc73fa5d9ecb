// A durable queue: one entity that admits workflow runs and steps within concurrency and rate limits.
import { defineActor } from '../../../runtime/definitions/definition.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { admissible, newQueueState, nextRateChangeMs, queueEvents } from './queue-state.ts'
import { countsOf } from './queue-counts.ts'
import { QueueWaits } from './queue-waits.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { tenantOfKey } from '../../../runtime/contracts/tenant-key.ts'
import type { Definition, Self } from '../../../runtime/definitions/actor.ts'
import type { QueueEvents, QueueLimits, QueueOptions, QueueRequest, QueueState } from './queue-state.ts'

/** Requests that one queue stores. Further ones wait in their runs, without an order. */
export const queueWaitingMax = 50_000
/** How often a queue asks whether its slots are still used, in case a message was lost. */
export const queueCheckMs = 10_000
/** How long a queue keeps the slot of an aborted workflow step after its node last reported that it is running. */
export const slotLeaseMs = 10_000
/** The key of a queue's entity. */
export const queueKey = 'all'
const admittedAtOnce = 1_000

export interface QueueStatus {
  readonly running: number
  readonly waiting: number
}

export interface QueueHandlers {
  status(self: never): QueueStatus
}

export type Queue<N extends string = string> = Definition<
  [key: string],
  unknown,
  QueueHandlers,
  unknown,
  unknown,
  N
>

type QueueSelf = Self<QueueState, QueueEvents>

/**
 * Defines limits that hold across the cluster for the workflow runs and steps that name the queue. It is an entity
 * type, to be registered like a workflow.
 * @throws {Fault} `definition-invalid` `queue-invalid`
 */
export function defineQueue<N extends string>(name: N, options: QueueOptions): Queue<N> {
  const { perKey, ...overall } = Object(options) as QueueOptions
  for (const limits of [overall, perKey ?? {}]) checkLimits(name, limits)
  const definition = defineActor(name, {
    state: newQueueState,
    events: queueEvents,
    // Messages share commits, and an admission leaves only once it is durable.
    outputGate: true,
    snapshots: { every: 5_000, deletesEvents: true },
    internal: ['request', 'confirm', 'release', 'linger', 'vacate', 'dropTenant', 'dropHistory', 'check'],
    started: (self) => waitsOf(self).activated(),
    on: {
      request(self, request: QueueRequest) {
        const { state } = self
        const isKnown = state.holders.has(request.id) || state.priorities.has(request.id)
        if (!isKnown && state.priorities.size >= queueWaitingMax) return
        if (!isKnown) {
          void self.persist('requested', request)
          waitsOf(self).requested(request.id)
        }
        admit(self, options)
        self.lookup(request.run).tell('queued', request.id)
      },
      confirm(self, id: string) {
        if (self.state.holders.get(id)?.isStarted !== false) return
        void self.persist('started', { id, untilMs: rateEndMs(self, options) })
        admit(self, options)
      },
      /** Only its lease or the attempt itself ends a slot that lingers, because the run no longer knows of it. */
      release(self, id: string) {
        if (self.state.holders.get(id)?.leaseEndMs === undefined) vacate(self, id, options)
      },
      linger(self, id: string) {
        if (!self.state.holders.has(id)) return
        void self.persist('lingered', { id, leaseEndMs: self.now() + slotLeaseMs })
        admit(self, options)
      },
      vacate: (self, id: string) => vacate(self, id, options),
      /** The runs of an erased tenant can no longer release their slots. */
      dropTenant(self, tenant: string) {
        const { holders, waiting } = self.state
        const { tenancy } = localRef(self.ref).host
        const requests = [holders, ...waiting.values()].flatMap((line) =>
          Array.from<QueueRequest>(line.values()),
        )
        for (const { id, run } of requests) if (tenancy?.tenantAt(run) === tenant) release(self, id, options)
        admit(self, options)
      },
      /** Follows `dropTenant`, since the stored events name the tenant's runs. Its starts still count for the overall rate. */
      async dropHistory(self, tenant: string) {
        const { state } = self
        const durable = localRef(self.ref).runningCell?.extras.durable
        invariant(durable !== undefined, 'A running queue is durable')
        const starts = state.starts
          .filter(({ untilMs }) => Math.max(...untilMs) > self.now())
          .map((start) =>
            tenantOfKey(start.key) === tenant ? { key: '', untilMs: [start.untilMs[0], 0] } : start,
          )
        await durable.replaceHistory({ ...state, starts })
      },
      check(self) {
        const { state } = self
        checkTimesMs.delete(state)
        for (const { id, leaseEndMs = Infinity } of state.holders.values())
          if (leaseEndMs <= self.now()) release(self, id, options)
        if (self.now() >= state.checkedMs + queueCheckMs) {
          void self.persist('checked', self.now())
          waitsOf(self).check(state)
          for (const holder of state.holders.values())
            if (holder.leaseEndMs === undefined) offer(self, holder)
        }
        admit(self, options)
      },
      status: ({ state }): QueueStatus => ({ running: state.holders.size, waiting: state.priorities.size }),
    },
  })
  queueLimits.set(definition, options)
  return definition
}

/** By the queue's definition. */
export const queueLimits: WeakMap<object, QueueOptions> = new WeakMap()

function vacate(self: QueueSelf, id: string, options: QueueOptions): void {
  if (!self.state.holders.has(id) && !self.state.priorities.has(id)) return
  release(self, id, options)
  admit(self, options)
}

function release(self: QueueSelf, id: string, options: QueueOptions): void {
  waitsOf(self).released(id, self.state.holders.has(id))
  void self.persist('released', { id, untilMs: rateEndMs(self, options) })
}

/** By thread and path, so that the usual duration of a slot outlasts a passivation. */
const waits = new WeakMap<object, Map<string, QueueWaits>>()

function waitsOf({ ref, path }: QueueSelf): QueueWaits {
  const { host } = localRef(ref)
  const byPath = waits.get(host) ?? new Map<string, QueueWaits>()
  const found = byPath.get(path) ?? new QueueWaits(host, path.split('/', 1).join(''))
  waits.set(host, byPath.set(path, found))
  return found
}

/** When the durable timer fires that this activation has set. */
const checkTimesMs = new WeakMap<QueueState, number>()

function admit(self: QueueSelf, options: QueueOptions): void {
  const nowMs = self.now()
  const admitted = admissible(self.state, options, nowMs, admittedAtOnce)
  const { holders, priorities, checkedMs } = self.state
  const lastCheckMs = holders.size === 0 ? nowMs : checkedMs
  const checkMs = holders.size + admitted.length > 0 ? Math.max(lastCheckMs + queueCheckMs, nowMs) : Infinity
  const rateMs = priorities.size > admitted.length ? nextRateChangeMs(self.state, nowMs) : Infinity
  let dueMs = admitted.length === admittedAtOnce ? nowMs : Math.min(checkMs, rateMs)
  for (const leaseEndMs of countsOf(holders).leaseEndsMs.values())
    dueMs = Math.min(dueMs, Math.max(leaseEndMs, nowMs))
  // Storing the timer makes the next message wait. A check that comes too early only sets it again.
  if (dueMs < (checkTimesMs.get(self.state) ?? Infinity)) {
    self.after(dueMs - nowMs, 'check', undefined, { durable: true })
    checkTimesMs.set(self.state, dueMs)
  }
  if (admitted.length === 0) return
  void self.persist('admitted', { ids: admitted.map(({ id }) => id), nowMs })
  for (const request of admitted) {
    waitsOf(self).admitted(request.id)
    offer(self, request)
  }
}

/** The run answers `confirm` while it uses the slot, and otherwise `release`. */
function offer(self: QueueSelf, { id, run }: QueueRequest): void {
  self.lookup(run).tell('admitted', { id, queue: self.path })
}

/** A start lies between its admission and its confirmation, so it counts for a whole period after the latter. */
function rateEndMs(
  self: QueueSelf,
  { rate, perKey }: QueueOptions,
): readonly [overall: number, perKey: number] {
  return [self.now() + (rate?.perMs ?? 0), self.now() + (perKey?.rate?.perMs ?? 0)]
}

function checkLimits(
  name: string,
  { concurrency = 1, rate = { count: 1, perMs: 1 }, ...others }: QueueLimits,
): void {
  const [unknown] = Object.keys(others)
  const isValid = [concurrency, rate?.count, rate?.perMs].every(
    (value) => Number.isSafeInteger(value) && value > 0,
  )
  if (isValid && unknown === undefined) return
  const problem =
    unknown === undefined ? 'a limit is not a whole number from 1' : `there is no option "${unknown}"`
  throw new Fault('queue-invalid', `Cannot define the queue "${name}": ${problem}`, {
    hint: 'Give concurrency, rate: { count, perMs }, or the same in perKey.',
  })
}
