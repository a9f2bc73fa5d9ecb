// Dials seeds and known peers with backoff until this node is connected to its cluster.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { redialMs } from '../../../transports/session/backoff.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { DialTarget } from '../../../runtime/contracts/transport.ts'

/** Poll interval for the target list. */
export const seedDialEveryMs = 500

export interface SeedDialerDeps {
  readonly clock: Clock
  readonly random: Random
  /** Nodes to dial, excluding connected ones. */
  targets(): readonly DialTarget[]
  /** @throws {Fault} `peer-unreachable` `peer-refused` `wire-incompatible` */
  handshake(target: DialTarget): Promise<unknown>
  /** Called once for consecutive attempts that find an older release at a target. */
  incompatible?(fault: Fault): void
}

interface DialState {
  failures: number
  dueMs: number
  isUnderWay: boolean
}

export class SeedDialer {
  readonly #deps: SeedDialerDeps
  readonly #dials = new Map<string, DialState>()
  #alarm: Alarm | undefined = undefined
  #isClosed = false
  /** The last failure per target, for diagnostics. */
  readonly failures: Map<string, unknown> = new Map()

  constructor(deps: SeedDialerDeps) {
    this.#deps = deps
  }

  start(): void {
    if (this.#isClosed) return
    const { clock } = this.#deps
    const targets = this.#deps.targets()
    for (const target of targets) void this.#dial(target)
    const wanted = new Set(targets.map(keyOf))
    for (const key of this.#dials.keys()) {
      if (wanted.has(key)) continue
      this.#dials.delete(key)
      this.failures.delete(key)
    }
    this.#alarm = clock.alarm(nextTickMs(clock.now(), seedDialEveryMs), () => this.start())
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  async #dial(target: DialTarget): Promise<void> {
    const { clock, random, handshake: meet } = this.#deps
    const key = keyOf(target)
    const state = this.#dials.get(key) ?? { failures: 0, dueMs: 0, isUnderWay: false }
    this.#dials.set(key, state)
    if (state.isUnderWay || clock.now() < state.dueMs) return
    state.isUnderWay = true
    try {
      await meet(target)
      state.failures = 0
      this.failures.delete(key)
    } catch (fault) {
      if (isIncompatible(fault) && !isIncompatible(this.failures.get(key))) this.#deps.incompatible?.(fault)
      // An entry for a removed target would leak.
      if (this.#dials.get(key) === state) this.failures.set(key, fault)
      state.failures++
    } finally {
      state.isUnderWay = false
      state.dueMs = clock.now() + redialMs(state.failures, random)
    }
  }
}

function isIncompatible(fault: unknown): fault is Fault {
  return Fault.is(fault) && fault.code === 'wire-incompatible'
}

function keyOf({ peer, addresses }: DialTarget): string {
  return peer ?? addresses.join(' ')
}
