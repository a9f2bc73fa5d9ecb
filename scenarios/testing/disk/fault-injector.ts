// Counts and schedules in-memory disk operations, and injects faults into them.
import { diskFault } from '../../../runtime/contracts/disk-fault.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DiskErrorKind } from '../../../runtime/contracts/disk.ts'

export type DiskOp =
  | 'open'
  | 'make-folder'
  | 'names'
  | 'rename'
  | 'remove'
  | 'sync-folder'
  | 'lock'
  | 'release'
  | 'write'
  | 'read'
  | 'sync'
  | 'truncate'
  | 'size'
  | 'close'

export interface DiskOperation {
  readonly op: DiskOp
  /** For `rename`, the source path. */
  readonly path: string
  /** The operation's 0-based sequence number. */
  readonly index: number
  /** How many bytes are to be written or read; the new length of `truncate`; else 0. */
  readonly bytes: number
}

/** The first of `fail`, `short` and `crash` that is set applies. */
export interface InjectedDiskFault {
  readonly fail?: DiskErrorKind
  /** Bytes written before a write fails. Default 0. */
  readonly written?: number
  /**
   * After a failed file sync, pending writes either stay visible without ever being synced (`kept`, the default) or
   * are `dropped`. A failed folder sync can be retried.
   */
  readonly pending?: 'kept' | 'dropped'
  /** Maximum bytes written. */
  readonly short?: number
  /** Crashes during the operation, which may take full, partial or no effect. */
  readonly crash?: true
  /** Delays completion. Meanwhile writes are visible and syncs are not yet effective. */
  readonly delay?: Promise<unknown>
}

/** Called before every operation; returns undefined to inject nothing. */
export type DiskHook = (operation: DiskOperation) => InjectedDiskFault | undefined

/** `begin` applies the immediate effect and returns a function to run on completion. */
export interface Attempt<T> {
  readonly op: DiskOp
  readonly path: string
  readonly bytes?: number
  readonly begin: (injected: InjectedDiskFault) => () => T
  /** The side effect of a failure. */
  readonly fail?: (injected: InjectedDiskFault) => void
}

const noFault: InjectedDiskFault = {}

/** Operations complete deterministically, in order, after one clock turn (or a microtask without a clock). */
export class DiskFaultInjector {
  clock: Clock | undefined
  readonly #counts = new Map<DiskOp, number>()
  hook: DiskHook | undefined
  #next = 0
  #isHalted = false

  constructor(clock: Clock | undefined, hook: DiskHook | undefined) {
    this.clock = clock
    this.hook = hook
  }

  get isHalted(): boolean {
    return this.#isHalted
  }

  /** Counts operations of one kind or all kinds, including failed ones. */
  count(op?: DiskOp): number {
    return op === undefined ? this.#next : (this.#counts.get(op) ?? 0)
  }

  /** Fails all pending and future operations. */
  halt(): void {
    this.#isHalted = true
  }

  async pass<T>(attempt: Attempt<T>): Promise<T> {
    if (this.#isHalted) throw halted(attempt)
    const injected = this.#faultFor(attempt)
    if (injected.fail !== undefined) return this.#fail(attempt, injected, injected.fail)
    const end = attempt.begin(injected)
    if (injected.crash === true) this.halt()
    await this.#turn(injected)
    if (this.#isHalted) throw halted(attempt)
    return end()
  }

  async #fail(
    attempt: Attempt<unknown>,
    injected: InjectedDiskFault,
    trouble: DiskErrorKind,
  ): Promise<never> {
    attempt.fail?.(injected)
    await this.#turn(injected)
    if (this.#isHalted) throw halted(attempt)
    throw diskFault(attempt.op, attempt.path, trouble, {
      outcome: attempt.op === 'sync' ? 'unknown' : 'known',
    })
  }

  #faultFor({ op, path, bytes = 0 }: Attempt<unknown>): InjectedDiskFault {
    const index = this.#next++
    this.#counts.set(op, this.count(op) + 1)
    return this.hook?.({ op, path, index, bytes }) ?? noFault
  }

  async #turn({ delay }: InjectedDiskFault): Promise<void> {
    if (delay !== undefined) await delay
    const { clock } = this
    if (clock !== undefined) await new Promise<void>((resolve) => clock.later(resolve))
  }
}

function halted({ op, path }: Attempt<unknown>): Error {
  return diskFault(op, path, 'other', { reason: 'the machine has crashed', outcome: 'unknown' })
}
