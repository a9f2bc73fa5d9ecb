// The one process that may change a backup.
//
// Every change ends with a conditional write of the head, the object `latest`, and gives it a new token. The writer
// stores the token with its data first. So only data that has seen the last write knows the head's token, which rules out
// an empty disk, an old copy and a replaced machine.
//
// A copy of the folder knows the token too, but is refused because it is another folder. A fresh restore or a snapshot of
// the volume waits until the holder's lease is over. If the original still runs, it renews the lease with a new token
// meanwhile, and the newcomer is refused from then on.
import { randomBytes } from 'node:crypto'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { backupFailed, tokenOf } from './archive.ts'
import { busyLeaseMs, idleLeaseMs } from './lineage.ts'
import { afterRunning } from './timeline.ts'
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { ArchiveAccess } from './archive-access.ts'
import type { Archive, Cut, Head, Holder } from './archive.ts'
import type { Lineage } from './lineage.ts'

export interface WriterDeps {
  readonly access: ArchiveAccess
  readonly lineage: Lineage
  readonly holder: Holder
  readonly clock: { now(): number }
  /** Without it, no cut expires. */
  readonly keepMs?: number
}

export interface Takeover {
  readonly previousWriter: string | null
  /** The paths that another writer has erased since this data was copied. */
  readonly missedErasures: readonly string[]
}

interface StoredHead {
  readonly head: Head
  readonly version: string | undefined
}

type State =
  /** At the start, and after a write that failed or whose outcome is unknown. */
  | { readonly phase: 'unknown' }
  | { readonly phase: 'waiting'; readonly token: string; readonly untilMs: number; readonly fault: Fault }
  | { readonly phase: 'refused'; readonly fault: Fault }
  | ({ readonly phase: 'writing'; readonly writtenMs: number } & StoredHead)
  | { readonly phase: 'released' }

/** A write of the head passes through `unknown`, as do a takeover and a node that stands by. */
const nextPhases: Readonly<Record<State['phase'], readonly State['phase'][]>> = {
  unknown: ['unknown', 'waiting', 'refused', 'writing', 'released'],
  waiting: ['unknown', 'waiting', 'refused', 'released'],
  refused: ['unknown', 'released'],
  writing: ['unknown', 'released'],
  released: ['unknown', 'released'],
}

export class Writer {
  readonly #deps: WriterDeps
  readonly #mutex = new Mutex()
  #state: State = { phase: 'unknown' }

  constructor(deps: WriterDeps) {
    this.#deps = deps
  }

  get phase(): State['phase'] {
    return this.#state.phase
  }

  /**
   * Becomes the writer, or renews the lease if that is due. Otherwise it sends no request.
   * @throws {Fault} `backup-failed` while waiting or refused, and those of the archive
   */
  hold(): Promise<Head> {
    return this.#mutex.run(() => this.#hold())
  }

  /** Like `hold`, but first reads the head to see whether another writer has taken over. */
  confirm(): Promise<Head> {
    return this.#mutex.run(() => this.#confirm())
  }

  /** Like `confirm`, and proves that the location accepts writes. */
  renew(): Promise<Head> {
    return this.#mutex.run(async () => this.#write(await this.#confirm()))
  }

  /** Becomes the writer on an operator's word. */
  takeOver(): Promise<Takeover> {
    return this.#mutex.run(async () => {
      const archive = await this.#deps.access.open({ mayCreate: true, mayRecreate: true })
      const stored = await this.#readHead(archive)
      const tokens = await this.#deps.lineage.tokens()
      // A token begins with the number of its cut. If that cut has expired, any erasure may be later.
      const cut = await archive.findCut(Math.max(0, ...tokens.map((token) => Number.parseInt(token) || 0)))
      await this.#begin(archive, stored)
      const isOlderCopy = tokens.length > 0 && !tokens.includes(tokenOf(stored.head))
      return {
        previousWriter: stored.head.holder?.name ?? null,
        missedErasures: isOlderCopy ? await archive.erasedSince(cut ?? { erasures: 0 }) : [],
      }
    })
  }

  /** Call it once all data of the cut is stored. */
  commit(cut: Cut, offsets: NonNullable<Head['offsets']>): Promise<Head> {
    return this.#mutex.run(async () => {
      const previous = await this.#confirm()
      if (previous.atMs !== cut.previousMs) throw changedMeanwhile('latest')
      const archive = await this.#deps.access.current()
      const wholeMs = cut.missing === undefined ? undefined : (previous.wholeMs ?? previous.atMs)
      const head = { ...previous, atMs: cut.atMs, offsets, leaseMs: busyLeaseMs, wholeMs }
      await archive.put(`cuts/${cut.atMs}`, JSON.stringify({ ...cut, head }))
      return await this.#write(head)
    })
  }

  /** Makes every restore of an earlier cut erase the path. @returns the name of its object */
  recordErasure(path: string): Promise<string> {
    return this.#mutex.run(async () => {
      const head = await this.#write(await this.#confirm())
      const archive = await this.#deps.access.current()
      const erasures = (await archive.erasureCount(head)) + 1
      const name = `erasures/${erasures}`
      if ((await archive.putIf(name, path, undefined)) === undefined) throw changedMeanwhile(name)
      await this.#write({ ...head, erasures })
      return name
    })
  }

  changePassphrase(): Promise<void> {
    return this.#mutex.run(async () => {
      const head = await this.#write(await this.#confirm())
      try {
        await this.#deps.access.changePassphrase()
      } catch (error) {
        this.#enter({ phase: 'unknown' })
        throw error
      }
      await this.#write(head)
    })
  }

  /** For a node that no longer coordinates: another node of its cluster changes the head from now on. */
  standBy(): Promise<void> {
    return this.#mutex.run(async () => this.#enter({ phase: 'unknown' }))
  }

  /** Ends the lease, so that a restored service need not wait. */
  release(): Promise<void> {
    return this.#mutex.run(async () => {
      if (this.#state.phase === 'writing') {
        await this.#write({ ...this.#state.head, leaseMs: 0 })
        // A short run ends before its first check, and nothing can be restored without the header.
        await this.#deps.access.repairHeader()
      }
      this.#enter({ phase: 'released' })
    })
  }

  #enter(next: State): void {
    invariant(
      nextPhases[this.phase].includes(next.phase),
      `A writer went from ${this.phase} to ${next.phase}`,
    )
    this.#state = next
  }

  async #hold(): Promise<Head> {
    const state = this.#state
    const nowMs = this.#deps.clock.now()
    if (state.phase === 'released') throw backupFailed('the service is stopping', 'Start it again.')
    if (state.phase === 'refused' || (state.phase === 'waiting' && nowMs < state.untilMs)) throw state.fault
    if (state.phase !== 'writing') return await this.#claim()
    const isDue = nowMs - state.writtenMs >= (state.head.leaseMs ?? 0) / 2
    return isDue ? await this.#write({ ...state.head, leaseMs: idleLeaseMs }) : state.head
  }

  async #confirm(): Promise<Head> {
    const state = this.#state
    if (state.phase === 'waiting') return await this.#claim()
    if (state.phase === 'writing') {
      const { store } = await this.#deps.access.current()
      if ((await store.get('latest'))?.version !== state.version) this.#enter({ phase: 'unknown' })
    }
    return await this.#hold()
  }

  async #claim(): Promise<Head> {
    const { access, lineage, holder, clock } = this.#deps
    const state = this.#state
    invariant(state.phase === 'unknown' || state.phase === 'waiting', 'A refusal ends only by a takeover')
    const archive = await access.open({ mayCreate: true })
    const stored = await this.#readHead(archive)
    const token = tokenOf(stored.head)
    const isSameHead = state.phase === 'waiting' && state.token === token
    const waitMs = isSameHead
      ? state.untilMs - clock.now()
      : await lineage.waitMs(archive, stored.head, holder)
    if (waitMs !== undefined && waitMs <= 0) return await this.#begin(archive, stored)
    const other = stored.head.holder?.name ?? 'another service'
    const next: State =
      waitMs === undefined
        ? { phase: 'refused', fault: refusal(archive.store.location, other) }
        : { phase: 'waiting', token, untilMs: clock.now() + waitMs, fault: stillLeased(other) }
    this.#enter(next)
    throw next.fault
  }

  async #begin(archive: Archive, stored: StoredHead): Promise<Head> {
    const erasures = await archive.erasureCount(stored.head)
    return await this.#replace(stored, { ...stored.head, erasures, leaseMs: busyLeaseMs }, 0)
  }

  /** A lost head is rebuilt from the newest cut. A token begins with the number of its cut, which shows who wrote that. */
  async #readHead(archive: Archive): Promise<StoredHead> {
    const { bytes, version } = await archive.find('latest')
    if (bytes !== undefined) return { head: JSON.parse(String(bytes)) as Head, version }
    const atMs = await archive.lastCutNumber()
    const cut = await archive.findCut(atMs)
    const own = (await this.#deps.lineage.tokens()).find((token) => token.startsWith(`${atMs}-`))
    const head = { expiredMs: 0, erasures: cut?.erasures ?? 0, ...cut?.head, atMs, leaseMs: idleLeaseMs }
    return { head: { ...head, token: own ?? 'lost' }, version }
  }

  #write(head: Head): Promise<Head> {
    const state = this.#state
    invariant(state.phase === 'writing', 'Only the writer changes the head')
    return this.#replace(state, head, this.#deps.clock.now() - state.writtenMs)
  }

  async #replace(stored: StoredHead, changed: Head, elapsedMs: number): Promise<Head> {
    const { access, lineage, holder, clock, keepMs } = this.#deps
    const token = `${changed.atMs}-${randomBytes(12).toString('hex')}`
    const head = {
      ...changed,
      ...(keepMs !== undefined && afterRunning(changed, elapsedMs, keepMs)),
      token,
      holder,
    }
    const writtenMs = clock.now()
    this.#enter({ phase: 'unknown' })
    await lineage.record(tokenOf(stored.head), token)
    const version = await (await access.current()).putIf('latest', JSON.stringify(head), stored.version)
    if (version === undefined) throw changedMeanwhile('latest')
    this.#enter({ phase: 'writing', head, version, writtenMs })
    return head
  }
}

function refusal(location: string, holder: string): Fault {
  return backupFailed(
    `this data does not continue ${location}, which ${holder} has written`,
    'Give a copy its own --backup. On an empty or outdated disk, restore the backup. If this is the right data, as after moving its folder, stop any other service and run "service take-backup".',
  )
}

function stillLeased(holder: string): Fault {
  return backupFailed(
    `its last writer, ${holder}, may still run`,
    `If it does not, this service takes over within ${idleLeaseMs / 1_000} s, or at once with "service take-backup". Give a copy its own --backup.`,
  )
}

function changedMeanwhile(name: string): Fault {
  return backupFailed(
    `${name} has changed meanwhile`,
    'The next attempt finds out whether another service wrote it.',
  )
}
