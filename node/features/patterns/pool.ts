// A resizable pool: a router that supervises its workers and forwards their protocol.
import { compiled, defineActor } from '../../../runtime/definitions/definition.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hashSlot, leastBusySlot } from './pool-routing.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { pingName } from '../../../runtime/protocol/system-messages.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { KeyHandoff, pingRetryMs, reachEndOfQueue } from './pool-handoff.ts'
import { withoutMessageContext } from '../../../runtime/cell/hook.ts'
import { healthOf, lacksMailbox, rankOf, supervisedCell } from './pool-health.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { ClusterPlace, Definition, Ref, Self } from '../../../runtime/definitions/actor.ts'
import type { SupervisionSpec } from '../../../runtime/definitions/supervision.ts'
import type { TaskFailed } from '../../../runtime/definitions/handler-api.ts'
import type { WorkerHealth } from './pool-health.ts'

/** Workers in one pool. */
export const poolSizeMax = 1_024
/** How long a removed pool worker may continue its tasks and deferred replies once its queue is empty: one hour. */
export const poolDrainMsMax = 3_600_000

const routings = ['round-robin', 'least-busy', 'consistent-hash'] as const
export type PoolRouting = (typeof routings)[number]

export interface PoolOptions {
  /** Workers at each start of the pool. */
  readonly size: number
  /** Lets the `healing` app resize the pool between `size` and this without a vote. */
  readonly sizeMax?: number
  /** Default `round-robin`. */
  readonly routing?: PoolRouting
  /** Required for `consistent-hash`: messages with equal keys go to the same worker. */
  key?(message: string, payload: unknown): string | number
  /** Starts the workers on other threads or nodes. By default they share the pool's thread. */
  readonly place?: ClusterPlace
  /** By default each worker has its own restart budget, and is replaced after a backoff if it exhausts that budget. */
  readonly supervision?: Partial<SupervisionSpec>
}

export interface PoolStatus {
  readonly size: number
  readonly routing: PoolRouting
  /** Queued and running messages. */
  readonly pending: number
  /** Those of `pending` that wait for their key's former worker after a resize. */
  readonly held?: number
  /** As declared. */
  readonly sizeMax?: number | undefined
  /** The name of the workers' definition. */
  readonly definition?: string
  readonly workers: readonly ({ readonly path: string; readonly pending: number } & WorkerHealth)[]
}

export interface PoolHandlers {
  /** Keeps each key's order. Removed workers finish their work first. @throws {Fault} `pool-invalid` */
  resizePool(self: never, size: number): PoolStatus
  poolStatus(self: never): PoolStatus
}

interface PoolWorker {
  readonly ref: Ref
  /** Unanswered pings. A ping follows each message to a placed worker, whose mailbox the pool cannot read. */
  pings: number
  /** Its jobs in the pool's stash. */
  stashed?: number
}

interface PoolState {
  readonly args: unknown[]
  readonly workers: PoolWorker[]
  started: number
  next: number
}

type PoolSelf = Self<PoolState>
type PoolSpec = PoolOptions & { readonly worker: Definition<unknown[]> }
type PingResult = Partial<TaskFailed> & { readonly context: Ref }

/** By state, and so by incarnation. */
const handoffs = new WeakMap<PoolState, KeyHandoff>()

/**
 * Defines an actor that spreads its worker's messages over several instances. Spawn arguments go to every worker.
 * @throws {Fault} `definition-invalid` `pool-invalid`
 */
export function definePool<A extends unknown[], S, H, B>(
  name: string,
  options: PoolOptions & { readonly worker: Definition<A, S, H, B> },
): Definition<A, unknown, H & PoolHandlers, B> {
  const spec = options as unknown as PoolSpec
  const worker = compiled(spec.worker)
  const control = {
    resizePool: (self: PoolSelf, size: number) => resize(self, spec, size),
    poolStatus: (self: PoolSelf) => statusOf(self, spec),
    poolWorkerReplied,
    poolWorkerDrained,
    poolWorkerAwaited: (self: PoolSelf) => checkAwaitedWorkers(self, spec),
  }
  const { routing = 'round-robin' } = spec
  checkSize(name, spec.size)
  const { sizeMax = spec.size } = spec
  if (!Number.isInteger(sizeMax) || sizeMax < spec.size || sizeMax > poolSizeMax)
    throw invalid(name, `sizeMax is not a whole number from ${spec.size} to ${poolSizeMax}`)
  if (!routings.includes(routing)) throw invalid(name, `routing is not one of ${routings.join(', ')}`)
  if (routing === 'consistent-hash' && typeof spec.key !== 'function')
    throw invalid(name, 'consistent-hash needs a key function')
  const reserved = Object.keys(control).find((message) => worker.understands(message))
  if (reserved !== undefined) throw invalid(name, `its worker handles the reserved message "${reserved}"`)
  const forwarders = worker.messages().map((message) => {
    const forward = (self: PoolSelf, payload: unknown): unknown => route(self, spec, message, payload)
    // An app's start checks which of the opened handlers declare a payload.
    const length = worker.on.find(message)?.declaresPayload === true ? 2 : 1
    return [message, Object.defineProperty(forward, 'length', { value: length })] as const
  })
  const definition = defineActor(name, {
    state: (...args: unknown[]): PoolState => ({ args, workers: [], started: 0, next: 0 }),
    on: { ...Object.fromEntries(forwarders), ...control },
    accepts: worker.spec.accepts ?? {},
    supervision: { budget: 'each', ...spec.supervision },
    async started(self) {
      await resize(self, spec, spec.size)
    },
  })
  compiled(definition).pool = { hasOwnIntensity: spec.supervision?.intensity !== undefined }
  // The handler table is built from the worker's at run time.
  return definition as unknown as Definition<A, unknown, H & PoolHandlers, B>
}

function route(self: PoolSelf, spec: PoolSpec, message: string, payload: unknown): unknown {
  const { state } = self
  const { workers } = state
  let slot: number
  if (spec.routing === 'consistent-hash') {
    const key = keyOf(self, spec, message, payload)
    if (handoffs.get(state)?.hold(key, { name: message, payload }) === true) return undefined
    slot = hashSlot(key, workers.length)
  } else slot = slotWithoutKey(self, spec)
  state.next = slot + 1
  const worker = workers[slot] as PoolWorker
  if (spec.place !== undefined) {
    if (hasStashedJobs(worker) || lacksMailbox(cellOf(self, spec, worker))) return stashFor(self, worker)
    // The task starts after this handler, so the ping follows the message.
    ping(self, worker.ref)
    worker.pings++
  }
  return self.forward(worker.ref, message, payload)
}

function slotWithoutKey(self: PoolSelf, spec: PoolSpec): number {
  const { workers, next } = self.state
  const start = next % workers.length
  const isLeastBusy = spec.routing === 'least-busy'
  const rank = (worker: PoolWorker): number => rankOf(cellOf(self, spec, worker))
  if (!isLeastBusy && rank(workers[start] as PoolWorker) === 0) return start
  const ranks = workers.map(rank)
  if (!isLeastBusy) return leastBusySlot(ranks, start)
  const best = Math.min(...ranks)
  return leastBusySlot(
    workers.map((worker, slot) => (ranks[slot] === best ? loadOf(worker, spec) : Infinity)),
    start,
  )
}

function cellOf(self: PoolSelf, { place }: PoolSpec, { ref }: PoolWorker): Cell | undefined {
  return supervisedCell(self.ref, ref, place !== undefined)
}

function hasStashedJobs({ stashed = 0 }: PoolWorker): boolean {
  return stashed > 0
}

function stashFor(self: PoolSelf, worker: PoolWorker): void {
  self.stash()
  if (!hasStashedJobs(worker)) self.after(pingRetryMs, 'poolWorkerAwaited')
  worker.stashed = (worker.stashed ?? 0) + 1
}

function checkAwaitedWorkers(self: PoolSelf, spec: PoolSpec): void {
  const awaited = self.state.workers.filter(hasStashedJobs)
  if (awaited.some((worker) => !lacksMailbox(cellOf(self, spec, worker)))) rerouteStashed(self)
  else if (awaited.length > 0) self.after(pingRetryMs, 'poolWorkerAwaited')
}

/** The jobs return to the front of the pool's mailbox, so no later job overtakes them. */
function rerouteStashed(self: PoolSelf): void {
  for (const worker of self.state.workers.filter(hasStashedJobs)) worker.stashed = 0
  self.unstash()
}

/** A bad payload must fail its own message without restarting the pool. */
function keyOf(self: PoolSelf, spec: PoolSpec, message: string, payload: unknown): string {
  try {
    const key = spec.key?.(message, payload)
    if (typeof key !== 'string' && typeof key !== 'number')
      throw new TypeError('the key is not a string or number')
    return String(key)
  } catch (error) {
    throw Fault.wrap(error, 'pool-key-invalid', `Cannot route "${message}" in "${self.path}"`)
  }
}

async function resize(self: PoolSelf, spec: PoolSpec, size: number): Promise<PoolStatus> {
  checkSize(self.path, size)
  const { state } = self
  const { worker, place } = spec
  rerouteStashed(self)
  const before = state.workers.map(({ ref }) => ref)
  for (const { ref } of state.workers.splice(size)) drain(self, ref)
  try {
    while (state.workers.length < size) {
      const name = place === undefined ? `worker-${++state.started}` : undefined
      const options = { name, restart: 'permanent', ...(place === undefined ? {} : { place }) } as const
      // What a worker starts must not carry the metadata of whoever resized the pool.
      const ref = await withoutMessageContext(localRef(self.ref).host, () =>
        self.start(worker, options, ...state.args),
      )
      state.workers.push({ ref, pings: 0 })
    }
  } finally {
    // If a worker cannot start, those before it have still taken over keys.
    if (spec.routing === 'consistent-hash' && before.length > 0 && before.length !== state.workers.length) {
      const handoff = handoffs.get(state) ?? new KeyHandoff(localRef(self.ref).cellOrLast as Cell)
      handoffs.set(state, handoff)
      void handoff.resize(
        before,
        state.workers.map(({ ref }) => ref),
      )
    }
  }
  return statusOf(self, spec)
}

/** Tells the pool once the worker has handled everything sent so far. */
function ping(self: PoolSelf, ref: Ref): void {
  self.task(() => ref.ask(pingName, undefined, { timeoutMs: poolDrainMsMax }), {
    done: 'poolWorkerReplied',
    failed: 'poolWorkerReplied',
    context: ref,
    isInterruptible: true,
  })
}

function drain(self: PoolSelf, ref: Ref): void {
  const { clock } = localRef(ref).host
  async function untilIdle(signal: AbortSignal): Promise<void> {
    for (let waitedMs = 0; await reachEndOfQueue(ref, () => !signal.aborted); waitedMs += pingRetryMs) {
      if (waitedMs >= poolDrainMsMax) throw new Error(`its work continues after ${poolDrainMsMax} ms`)
      await pause(clock, pingRetryMs)
    }
  }
  self.task(untilIdle, {
    done: 'poolWorkerDrained',
    failed: 'poolWorkerDrained',
    context: ref,
    isInterruptible: true,
  })
}

function poolWorkerReplied(self: PoolSelf, { context }: PingResult): void {
  const worker = self.state.workers.find(({ ref }) => ref.equals(context))
  if (worker !== undefined) worker.pings--
}

function poolWorkerDrained(self: PoolSelf, { context, fault }: PingResult): void {
  if (fault?.code === 'task-interrupted') drain(self, context)
  else {
    if (fault !== undefined)
      self.log.warn(`Stopping "${context.path}" before it has drained: ${fault.message}`)
    self.stop(context)
  }
}

function loadOf({ ref, pings, stashed = 0 }: PoolWorker, { place }: PoolSpec): number {
  if (place !== undefined) return pings + stashed
  const { cell } = localRef(ref)
  return cell === undefined ? 0 : cell.mailbox.count + Number(cell.isBusy)
}

function statusOf(self: PoolSelf, spec: PoolSpec): PoolStatus {
  const workers = self.state.workers.map((worker) => ({
    path: worker.ref.path,
    pending: loadOf(worker, spec),
    ...healthOf(cellOf(self, spec, worker)),
  }))
  const held = handoffs.get(self.state)?.held ?? 0
  const pending = workers.reduce((sum, worker) => sum + worker.pending, held)
  const { routing = 'round-robin', sizeMax, worker } = spec
  return { size: workers.length, sizeMax, routing, definition: worker.name, pending, held, workers }
}

function checkSize(name: string, size: number): void {
  if (Number.isInteger(size) && size >= 1 && size <= poolSizeMax) return
  throw invalid(name, `the size is not a whole number from 1 to ${poolSizeMax}`)
}

function invalid(name: string, problem: string): Fault {
  return new Fault('pool-invalid', `Cannot configure the pool "${name}": ${problem}`, {
    hint: 'See docs/actors/patterns.md for the options of a pool.',
  })
}
