// Assembles one thread's actor kernel. Its actors communicate without serialization.
import { newestFormatLevel } from './contracts/format-level.ts'
import { timeOutStuckHandlers } from './lifecycle/stuck-handlers.ts'
import { AskCounters } from './messaging/ask.ts'
import { audit } from './cell/diagnostics/accounting.ts'
import { startIncarnation } from './lifecycle/start.ts'
import { Cell, keysPerThread, Totals } from './cell/cell.ts'
import { closed } from './cell/cell-flags.ts'
import { DeadLetters } from './messaging/dead-letters.ts'
import { defineActor } from './definitions/definition.ts'
import { kill, stopPermanently } from './lifecycle/termination.ts'
import { HandlerLatencies } from './cell/diagnostics/handler-latency.ts'
import { estimateBytes } from './messaging/state-size.ts'
import { EventLog } from './cell/diagnostics/event-log.ts'
import { STOPPED } from './protocol/exit.ts'
import { afterActorCode } from './cell/hook.ts'
import { descendants, lookup } from './cell/lookup.ts'
import { findPayloadProblem } from './protocol/payload.ts'
import { isRef, refOf } from './messaging/ref.ts'
import { Registry } from './cell/registry.ts'
import { Scheduler } from './cell/scheduler.ts'
import { ActorSelf } from './self.ts'
import { spawnAndWait } from './lifecycle/spawn.ts'
import { TimerQueue } from './time/timer-queue.ts'
import { Traces } from './cell/diagnostics/trace.ts'
import { takeTurn } from './turn/turn.ts'
import { ownerOf } from './lifecycle/actor-owner.ts'
import { isolated } from './cell/context.ts'
import { OperationMeter } from './cell/diagnostics/operations.ts'
import { LoadShedder } from './turn/load-shedder.ts'
import { RefTable } from './messaging/ref-table.ts'
import { GivenUpActors } from './cell/diagnostics/given-up.ts'
import type { Interceptor } from './definitions/actor.ts'
import type { Audit } from './cell/diagnostics/accounting.ts'
import type { Host, Supervision } from './cell/cell.ts'
import type { Clock } from './contracts/clock.ts'
import type { ActorDefinition } from './definitions/definition.ts'
import type { Durability } from './durable/durable-context.ts'
import type { Random } from './contracts/random.ts'
import type { LocalRef } from './messaging/ref.ts'
import type { SpawnRequest } from './lifecycle/spawn.ts'

export interface RuntimeDeps {
  /** The node name, which prefixes anonymous roots' paths. */
  readonly name: string
  readonly clock: Clock
  readonly random: Random
  readonly supervision: Supervision
  /** Validates that each payload is serializable, and freezes it. */
  readonly isStrict?: boolean
  /** Time every handler. */
  readonly latencies?: boolean | undefined
  /** Storage for durable actors. */
  readonly durability?: Durability | undefined
  /** Thread id; defaults to 0, the main thread. */
  readonly thread?: number
  /** Liveness callback, called each time the scheduler resumes after yielding. */
  readonly turned?: () => void
  /** For tests: randomizes the scheduling order. */
  readonly shuffle?: Random
}

/** Supervises the roots, each with its own restart budget. */
const guardianDefinition = defineActor('guardian', { on: {}, supervision: { budget: 'each' } })

export class Runtime {
  readonly host: Host
  readonly guardian: Cell
  readonly traces: Traces = new Traces()
  readonly startedAtWallMs: number

  constructor(deps: RuntimeDeps) {
    const { clock } = deps
    this.startedAtWallMs = clock.wall()
    const startedMs = Math.floor(clock.now())
    const nowMs = (): number => scheduler.recordMs - startedMs
    const timers = new TimerQueue(clock)
    const scheduler = new Scheduler<Cell>(
      clock,
      {
        turn: isolated(takeTurn, ownerOf),
        wants: (cell) => cell.wantsTurn,
        carry: (cell, microseconds) => {
          cell.extras.cpuMs += microseconds / 1_000
        },
        resumes: (atMs) => {
          deps.turned?.()
          timers.runDue(atMs)
        },
      },
      deps.shuffle,
    )
    this.host = {
      name: deps.name,
      clock,
      random: deps.random,
      keyBase: (deps.thread ?? 0) * keysPerThread,
      timers,
      scheduler,
      registry: new Registry<Cell>(),
      refs: new RefTable(),
      deadLetters: new DeadLetters(nowMs, estimateBytes),
      events: new EventLog(nowMs),
      asks: new AskCounters(),
      totals: new Totals(),
      givenUp: new GivenUpActors(),
      supervision: deps.supervision,
      traces: this.traces,
      isStrict: deps.isStrict ?? false,
      durability: deps.durability,
      formatLevel: () => newestFormatLevel,
      idSecret: () => undefined,
      heldWork: undefined,
      tenancy: undefined,
      findPayloadProblem: (payload) => findPayloadProblem(payload, isRef),
      activator: undefined,
      rootExitListeners: [],
      isEntity: () => false,
      passivateSoon: () => undefined,
      ownerOf,
      remoting: undefined,
      remoteSpawner: undefined,
      services: undefined,
      interceptors: undefined,
      latencies: deps.latencies === true ? new HandlerLatencies(deps.clock) : undefined,
      shedder: new LoadShedder(),
      operations: new OperationMeter(deps.latencies === true ? clock : undefined),
      cellAt: (path) => this.cellAt(path),
      current: undefined,
      hooks: 0,
      hasGates: false,
      dropsResourceTells: false,
      deferred: 0,
      quiescence: undefined,
      postpones: undefined,
      makeSelf: (cell) => new ActorSelf(cell),
      kill,
    }
    this.guardian = guardianOf(this.host)
  }

  /** Spawns a root and waits until it has started. */
  spawn(request: SpawnRequest): Promise<LocalRef> {
    return spawnAndWait(this.guardian, request)
  }

  /** Wraps the handlers of all actors in this thread, outside their own interceptors. Returns a function that removes it. */
  intercept(interceptor: Interceptor): () => void {
    const { host } = this
    host.interceptors = [...(host.interceptors ?? []), interceptor]
    return () => {
      const rest = host.interceptors?.filter((other) => other !== interceptor)
      host.interceptors = rest?.length === 0 ? undefined : rest
    }
  }

  cellAt(path: string): Cell | undefined {
    return lookup(this.host, this.guardian, path)
  }

  /** Returns the ref of a local actor. */
  find(path: string): LocalRef | undefined {
    const cell = this.cellAt(path)
    return cell === undefined ? undefined : refOf(cell)
  }

  /** All live cells, parents before children. */
  cells(): Generator<Cell> {
    return descendants(this.guardian)
  }

  audit(): Audit {
    return audit(this.host, this.cells())
  }

  /** @internal Rejects new roots, and starts the shutdown timeouts of the running handlers. */
  beginStop(): void {
    this.guardian.flags |= closed
    timeOutStuckHandlers(this.guardian)
  }

  /** Stops all roots gracefully in reverse start order, entities concurrently, and then the guardian. */
  async stop(): Promise<void> {
    this.beginStop()
    await new Promise<void>((resolve) => {
      afterActorCode(this.host, () => stopPermanently(this.guardian, STOPPED, () => resolve()))
    })
  }

  /** Stops all timers. Settle remote asks first, because they can no longer time out. */
  close(): void {
    this.host.timers.close()
  }
}

function guardianOf(host: Host): Cell {
  const definition = guardianDefinition as unknown as ActorDefinition
  const spec = { restart: 'temporary', significant: false, shutdownMs: Infinity } as const
  const guardian = new Cell({ host, parent: undefined, key: '' }, definition, { spec, args: [] })
  startIncarnation(guardian)
  return guardian
}
