// The primary's handle on one mirror: a node that the council assigned to store all its acknowledged records.
import { Copier } from './copier.ts'
import { copyRetryMs } from './copy.ts'
import { Fault } from '../../runtime/fault.ts'
import { namesInLetterMax, noEpoch } from './copy-letter.ts'
import type { Append } from '../../runtime/journal.ts'
import type { CopierParts, Left } from './copier.ts'
import type { Settle } from './copy.ts'

/** Concurrent background syncs of roots. */
export const rootsAtOnceMax = 64
/** Page size for listing descendants. It starts small, since most roots have none. */
const idsAtOnceMax = 1_000
const idsFirst = 8

export interface MirrorParts extends CopierParts {
  readonly member: number
  /** The view in which the mirrors of this node were last agreed on. */
  since(): number
  /** The root under which an actor lives. */
  topOf(id: string): string | undefined
  /** The root's home epoch; 0 for an entity. */
  epochOf(top: string): number
}

interface Root {
  readonly top: string
  /** The home epoch at the last sync; the in-sync report applies only to it. */
  epoch: number
  /** Whether the mirror knows that it is in sync. */
  isHeld: boolean
  /** Whether no replica was reset since the last sync began. */
  isWhole: boolean
  isStarted: boolean
  /** Passivated: tracking ends once it is in sync. */
  isAsleep: boolean
  readonly waiting: Settle[]
}

export class Mirror {
  readonly member: number
  readonly copier: Copier
  readonly #parts: MirrorParts
  readonly #roots = new Map<string, Root>()
  readonly #due = new Set<Root>()
  #ready: Root[] = []
  #running = 0
  #isClosed = false

  constructor(parts: MirrorParts) {
    this.#parts = parts
    this.member = parts.member
    this.copier = new Copier({ ...parts, beginsAnew: (id) => this.#beginsAnew(id) })
  }

  /** Numbers of in-sync and tracked roots. */
  get counts(): { readonly held: number; readonly roots: number } {
    let held = 0
    for (const { isHeld } of this.#roots.values()) if (isHeld) held++
    return { held, roots: this.#roots.size }
  }

  holds(top: string): boolean {
    return this.#roots.get(top)?.isHeld === true
  }

  /** Settles once the record is durable on the mirror and its whole root is in sync. */
  keep(
    top: string,
    record: Pick<Append, 'id' | 'seq'>,
    how: { append?: Append | undefined; settle: Settle },
  ): void {
    const { append, settle } = how
    const then: Settle = (fault) => {
      const root = this.#root(top)
      // After close, the callback comes from the replacement mirror.
      if (fault !== undefined || root.isHeld || this.#isClosed) settle(fault)
      else {
        root.isAsleep = false
        root.waiting.push(settle)
        this.#start(root)
      }
    }
    this.copier.copy(record, { append, settle: then })
  }

  /** Queues a full sync of a root. @param isAsleep whether it is passivated */
  secure(top: string, isAsleep = false): void {
    const isNew = !this.#roots.has(top)
    const root = this.#root(top)
    if (root.isHeld || root.isStarted) return
    if (isNew) root.isAsleep = isAsleep
    this.#due.add(root)
    this.#startSome()
  }

  /** Resyncs a root that arrived here; a replica from an earlier stay may be stale. */
  renew(top: string, isAsleep = false): void {
    const root = this.#roots.get(top)
    if (root?.isStarted === false) root.isHeld = false
    this.secure(top, isAsleep)
  }

  /** Stops tracking a root that this node no longer owns. */
  forget(top: string): void {
    const root = this.#roots.get(top)
    if (root === undefined) return
    this.#roots.delete(top)
    this.#due.delete(root)
    for (const settle of root.waiting.splice(0)) settle(notOurs(top))
    this.copier.forget(top)
  }

  /** @returns the pending acknowledgements for a replacement mirror; `seq` is 0 if only the root sync is awaited */
  close(): Left[] {
    this.#isClosed = true
    const whole = [...this.#roots.values()].flatMap(({ top, waiting }) =>
      waiting.splice(0).map((settle) => ({ id: top, seq: 0, settle })),
    )
    return [...this.copier.close(), ...whole]
  }

  #root(top: string): Root {
    const known = this.#roots.get(top)
    if (known !== undefined) return known
    const state = { isHeld: false, isStarted: false, isAsleep: false, isWhole: false }
    const root = { top, epoch: 0, ...state, waiting: [] }
    this.#roots.set(top, root)
    return root
  }

  /** The mirror must not take over the root until it is in sync again. */
  #beginsAnew(id: string): void {
    const top = this.#parts.topOf(id)
    if (top === undefined) return
    const root = this.#root(top)
    root.isWhole = root.isHeld = false
    const nothing = { top, epoch: noEpoch }
    this.copier.post.hold(this.#parts.since(), [nothing]).catch(() => undefined)
    this.secure(top)
  }

  #startSome(): void {
    for (const root of this.#due) {
      if (this.#running >= rootsAtOnceMax) return
      this.#start(root)
    }
  }

  #start(root: Root): void {
    this.#due.delete(root)
    if (root.isStarted || root.isHeld || this.#isClosed) return
    root.isStarted = true
    this.#running++
    void this.#bring(root).finally(() => {
      this.#running--
      this.#startSome()
    })
  }

  async #bring(root: Root): Promise<void> {
    root.epoch = this.#parts.epochOf(root.top)
    try {
      do {
        root.isWhole = true
        for await (const id of idsBelow(this.#parts, root.top)) await this.copier.catchUp(id)
      } while (!root.isWhole)
      this.#ready.push(root)
      if (this.#ready.length === 1) this.#parts.clock.soon(() => void this.#tellReady())
    } catch (error) {
      root.isStarted = false
      const isOurs = this.#parts.topOf(root.top) === root.top && this.#roots.get(root.top) === root
      if (isOurs) this.#again(root)
      else {
        const fault = Fault.wrap(error, 'node-lost', `Cannot copy the records of "${root.top}"`)
        for (const settle of root.waiting.splice(0)) settle(fault)
      }
    }
  }

  async #tellReady(): Promise<void> {
    const ready = this.#ready
    this.#ready = []
    for (let from = 0; from < ready.length; from += namesInLetterMax) {
      const some = ready.slice(from, from + namesInLetterMax)
      const roots = some.flatMap(({ top, epoch, isWhole }) => (isWhole ? { top, epoch } : []))
      const isMirror = await this.copier.post.hold(this.#parts.since(), roots).catch(() => false)
      for (const root of some) this.#told(root, isMirror)
    }
  }

  #told(root: Root, isMirror: boolean): void {
    root.isStarted = false
    root.isHeld = isMirror && root.isWhole
    // The peer may not know yet that it is a mirror.
    if (!root.isHeld) this.#again(root)
    else for (const settle of root.waiting.splice(0)) settle(undefined)
    if (root.isHeld && root.isAsleep) this.forget(root.top)
  }

  #again(root: Root): void {
    const { clock } = this.#parts
    if (!this.#isClosed) clock.alarm(clock.now() + copyRetryMs, () => this.secure(root.top))
  }
}

/** Yields the root and its descendants with records, excluding nested roots. */
export async function* idsBelow(
  { journal, topOf }: Pick<MirrorParts, 'journal' | 'topOf'>,
  top: string,
): AsyncGenerator<string> {
  yield top
  const beginning = `${top}/`
  for (let after = beginning, most = idsFirst; ; most = Math.min(idsAtOnceMax, most * idsFirst)) {
    const heads = await journal.heads(after, most)
    for (const { id } of heads) {
      if (!id.startsWith(beginning)) return
      if (topOf(id) === top) yield id
    }
    const last = heads.at(-1)
    if (last === undefined) return
    after = last.id
  }
}

export function notOurs(top: string): Fault {
  return new Fault('journal-fenced', `Cannot copy the records of "${top}": this node no longer owns it`, {
    hint: 'Let this actor stop: it continues at its new home.',
    outcome: 'unknown',
    details: { id: top },
  })
}
