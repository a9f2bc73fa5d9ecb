// An in-memory file with durable contents, visible contents and unsynced changes.
import { invariant } from '../../../runtime/base/invariant.ts'
import { DiskContent } from './disk-content.ts'
import { sectorCount, tear } from './torn-write.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { FileChange } from './torn-write.ts'

export type CrashOutcome = 'kept' | 'lost' | 'torn'

interface Change {
  readonly number: number
  readonly what: FileChange
  /** `doomed`: its sync failed, and later syncs skip it. `safe`: durable, but queued behind a doomed change. */
  state: 'pending' | 'doomed' | 'safe'
}

/** Each unsynced change has an independent crash outcome, which models write reordering. */
export class LayeredFile {
  #durable: DiskContent
  #visible: DiskContent
  #changes: Change[] = []
  #numbers = 0

  constructor(safe: DiskContent = new DiskContent()) {
    this.#durable = safe
    this.#visible = safe.share()
  }

  get visible(): DiskContent {
    return this.#visible
  }

  /** The last change that a sync starting now would cover. */
  get lastChange(): number {
    return this.#numbers
  }

  change(what: FileChange): void {
    this.#numbers++
    this.#changes.push({ number: this.#numbers, what, state: 'pending' })
    apply(this.#visible, what)
  }

  /** @param last the last change to make durable */
  sync(last: number): void {
    for (const change of this.#changes) {
      if (change.state === 'pending' && change.number <= last) change.state = 'safe'
    }
    const unsafe = this.#changes.findIndex(({ state }) => state !== 'safe')
    const done = this.#changes.splice(0, unsafe === -1 ? this.#changes.length : unsafe)
    for (const { what } of done) apply(this.#durable, what)
  }

  /** @param pending `kept`: changes stay visible but may not be durable; `dropped`: they are discarded */
  failSync(last: number, pending: 'kept' | 'dropped'): void {
    const isMeant = ({ state, number }: Change): boolean => state === 'pending' && number <= last
    if (pending === 'kept') {
      for (const change of this.#changes.filter(isMeant)) change.state = 'doomed'
      return
    }
    this.#changes = this.#changes.filter((change) => !isMeant(change))
    this.#visible = this.#durable.share()
    for (const { what } of this.#changes) apply(this.#visible, what)
  }

  /** Outcomes per unsynced change: two, or three if it can be torn. */
  outcomeCounts(): number[] {
    return this.#unsynced().map(({ what }) => (this.#canTear(what) ? 3 : 2))
  }

  /** Takes one outcome per unsynced change, in order. */
  afterCrash(outcomes: readonly CrashOutcome[], random: Random): LayeredFile {
    const content = this.#durable.share()
    let next = 0
    for (const { state, what } of this.#changes) {
      const outcome = state === 'safe' ? 'kept' : outcomes[next++]
      invariant(outcome !== undefined, 'A file change has no crash outcome')
      if (outcome === 'kept') apply(content, what)
      if (outcome === 'torn' && what.kind === 'write') tear(content, what, random)
    }
    return new LayeredFile(content)
  }

  clone(): LayeredFile {
    const other = new LayeredFile(this.#durable.share())
    other.#visible = this.#visible.share()
    other.#changes = this.#changes.map((change) => ({ ...change }))
    other.#numbers = this.#numbers
    return other
  }

  /** Durably replaces the contents. */
  put(bytes: Uint8Array): void {
    this.#durable = new DiskContent(bytes)
    this.#visible = this.#durable.share()
    this.#changes = []
  }

  #unsynced(): Change[] {
    return this.#changes.filter(({ state }) => state !== 'safe')
  }

  /** Sector writes are atomic, but a file can grow before its data is written. */
  #canTear(what: FileChange): boolean {
    if (what.kind === 'resize') return false
    return (
      sectorCount(what.offset, what.bytes) > 1 || what.offset + what.bytes.byteLength > this.#durable.length
    )
  }
}

function apply(content: DiskContent, what: FileChange): void {
  if (what.kind === 'resize') content.resize(what.length)
  else content.write(what.bytes, what.offset)
}
