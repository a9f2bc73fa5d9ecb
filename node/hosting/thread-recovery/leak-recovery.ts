// Ends a refusal of activations that a memory leak has caused.
//
// Refusing activations also stops a leak in a handler from growing, so its worker would never reach the limit at which it
// is ended. If refusals last, this compares each thread's live memory with what its actors hold. A worker whose actors do
// not explain its memory is replaced. The main thread cannot be, so the node then asks for a restart through `/livez`.
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'

/** How long activations are refused before a leak is looked for. It doubles with each replacement. */
export const leakPatienceMs = 15_000
const patienceMsMost = 240_000
/** A shorter break in the refusals only suspends the wait, because memory near the threshold crosses it again and again. */
export const breakMsMost = 60_000
/** The patience is reset after this long without a replacement. */
const calmMs = 600_000
/** What Troupe and its libraries take in a thread without actors. */
const baseMiB = { main: 48, worker: 16 }
/** The estimate of a state is often half of its true size, so actors explain three times their estimate. */
const explainedFactor = 3
/** A smaller share of the live memory is not worth a thread. */
const leakShareMin = 0.25

export interface ThreadMemory {
  /** 0 for the main thread. */
  readonly thread: number
  readonly liveMiB: number
  /** An estimate of what its actors and clients hold. */
  readonly heldMiB: number
}

export interface LeakRecoveryDeps {
  readonly clock: Pick<Clock, 'now' | 'alarm'>
  /** Counts the activations that were refused for lack of memory. */
  refusals(): number
  measure(): Promise<ThreadMemory[]>
  replace(thread: number): Promise<void>
  warn(message: string): void
}

/** The thread with the most memory that nothing explains; undefined if the node is full of live actors. */
export function leakingThread(threads: readonly ThreadMemory[]): ThreadMemory | undefined {
  const ownMiB = ({ thread, liveMiB }: ThreadMemory): number =>
    liveMiB - baseMiB[thread === 0 ? 'main' : 'worker']
  const leakedMiB = (one: ThreadMemory): number => ownMiB(one) - one.heldMiB
  const suspects = threads.filter((one) => ownMiB(one) > explainedFactor * one.heldMiB)
  const totalMiB = threads.reduce((sum, { liveMiB }) => sum + liveMiB, 0)
  if (suspects.reduce((sum, one) => sum + leakedMiB(one), 0) < leakShareMin * totalMiB) return undefined
  return suspects.toSorted((a, b) => leakedMiB(b) - leakedMiB(a))[0]
}

/**
 * - `waiting`: memory is full, and the next check is due at `dueMs`. `refusals` is the count when the wait began.
 * - `suspended`: memory became available at `sinceMs`, with `leftMs` of the wait remaining.
 * - `acting`: it measures, or replaces a worker.
 */
type RecoveryState =
  | { readonly phase: 'idle' | 'acting' }
  | { readonly phase: 'waiting'; readonly refusals: number; readonly dueMs: number; readonly alarm: Alarm }
  | {
      readonly phase: 'suspended'
      readonly refusals: number
      readonly sinceMs: number
      readonly leftMs: number
    }

export class LeakRecovery {
  readonly #deps: LeakRecoveryDeps
  #state: RecoveryState = { phase: 'idle' }
  #isFull = false
  #patienceMs = leakPatienceMs
  #replacedMs: number | undefined
  /** Set while only a restart of the process can free the memory. */
  fault: Fault | undefined

  constructor(deps: LeakRecoveryDeps) {
    this.#deps = deps
  }

  setFull(isFull: boolean): void {
    this.#isFull = isFull
    const state = this.#state
    const nowMs = this.#deps.clock.now()
    if (!isFull) {
      this.fault = undefined
      if (state.phase !== 'waiting') return
      state.alarm.cancel()
      this.#state = {
        phase: 'suspended',
        refusals: state.refusals,
        sinceMs: nowMs,
        leftMs: state.dueMs - nowMs,
      }
    } else if (state.phase === 'suspended' && nowMs - state.sinceMs <= breakMsMost)
      this.#wait(state.leftMs, state.refusals)
    else if (state.phase === 'suspended' || state.phase === 'idle') this.#beginWait()
  }

  #beginWait(): void {
    if (this.#deps.clock.now() - (this.#replacedMs ?? 0) > calmMs) this.#patienceMs = leakPatienceMs
    this.#wait(this.#patienceMs, this.#deps.refusals())
  }

  #wait(ms: number, refusals: number): void {
    const { clock } = this.#deps
    const dueMs = clock.now() + ms
    const alarm = clock.alarm(dueMs, () => void this.#check(refusals))
    this.#state = { phase: 'waiting', refusals, dueMs, alarm }
  }

  async #check(earlierRefusals: number): Promise<void> {
    invariant(this.#state.phase === 'waiting', 'A leak was looked for while memory was available')
    this.#state = { phase: 'acting' }
    try {
      if (this.#deps.refusals() > earlierRefusals) await this.#act(leakingThread(await this.#deps.measure()))
    } catch (error) {
      this.#deps.warn(
        Fault.wrap(error, 'thread-memory-full', 'Cannot replace a worker that leaks memory').message,
      )
    }
    if (this.#isFull) this.#beginWait()
    else this.#state = { phase: 'idle' }
  }

  async #act(leaking: ThreadMemory | undefined): Promise<void> {
    if (leaking?.thread !== 0) this.fault = undefined
    if (leaking === undefined || !this.#isFull) return
    const { clock, warn, replace } = this.#deps
    const sizes = `holds ${Math.round(leaking.liveMiB)} MiB, and its actors only about ${Math.round(leaking.heldMiB)} MiB`
    if (leaking.thread === 0) {
      if (this.fault === undefined)
        warn(`The main thread ${sizes}, so /livez fails until the node is restarted`)
      this.fault = new Fault('thread-memory-full', `Cannot activate entities: the main thread ${sizes}`, {
        hint: 'Restart the node, and look for a leak, such as a module variable that grows.',
      })
      return
    }
    warn(`A worker ${sizes}, so it is replaced. Look for a leak, such as a module variable that grows`)
    this.#replacedMs = clock.now()
    this.#patienceMs = Math.min(patienceMsMost, 2 * this.#patienceMs)
    await replace(leaking.thread)
  }
}
