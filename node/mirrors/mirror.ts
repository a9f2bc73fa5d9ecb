// The primary's handle on one mirror: a node that the council assigned to store all its acknowledged records.
import { Replicator } from './replicator.ts'
import { copyRetryMs } from './replica-progress.ts'
import { Fault } from '../../runtime/fault.ts'
import { namesPerMessageMax, noEpoch } from './replication-protocol.ts'
import type { Append } from '../../runtime/contracts/journal.ts'
import type { ReplicatorDeps, PendingAck } from './replicator.ts'
import type { Settle } from './replica-progress.ts'

/** Concurrent background syncs of roots. */
export const rootsAtOnceMax = 64
/** Page size for listing descendants. It starts small, since most roots have none. */
const idsAtOnceMax = 1_000
const idsFirst = 8

export interface MirrorDeps extends ReplicatorDeps {
  readonly member: number
  /** The view in which the mirrors of this node were last agreed on. */
  since(): number
  /** The root under which an actor lives. */
  topOf(id: string): string | undefined
  /** The root's home epoch; 0 for an entity. */
  epochOf(rootPath: string): number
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
  readonly replicator: Replicator
  readonly #deps: MirrorDeps
  readonly #roots = new Map<string, Root>()
  readonly #due = new Set<Root>()
  #ready: Root[] = []
  #running = 0
  #isClosed = false

  constructor(deps: MirrorDeps) {
    this.#deps = deps
    this.member = deps.member
    this.replicator = new Replicator({ ...deps, onReset: (id) => this.#onReset(id) })
  }

  /** Numbers of in-sync and tracked roots. */
  get counts(): { readonly held: number; readonly roots: number } {
    let held = 0
    for (const { isHeld } of this.#roots.values()) if (isHeld) held++
    return { held, roots: this.#roots.size }
  }

  holds(rootPath: string): boolean {
    return this.#roots.get(rootPath)?.isHeld === true
  }

  /** Settles once the record is durable on the mirror and its whole root is in sync. */
  replicate(
    rootPath: string,
    record: Pick<Append, 'id' | 'seq'>,
    how: { append?: Append | undefined; settle: Settle },
  ): void {
    const { append, settle } = how
    const then: Settle = (fault) => {
      const root = this.#root(rootPath)
      // After close, the callback comes from the replacement mirror.
      if (fault !== undefined || root.isHeld || this.#isClosed) settle(fault)
      else {
        root.isAsleep = false
        root.waiting.push(settle)
        this.#start(root)
      }
    }
    this.replicator.copy(record, { append, settle: then })
  }

  /** Queues a full sync of a root. @param isAsleep whether it is passivated */
  sync(rootPath: string, isAsleep = false): void {
    const isNew = !this.#roots.has(rootPath)
    const root = this.#root(rootPath)
    if (root.isHeld || root.isStarted) return
    if (isNew) root.isAsleep = isAsleep
    this.#due.add(root)
    this.#startSome()
  }

  /** Resyncs a root that arrived here; a replica from an earlier stay may be stale. */
  resync(rootPath: string, isAsleep = false): void {
    const root = this.#roots.get(rootPath)
    if (root?.isStarted === false) root.isHeld = false
    this.sync(rootPath, isAsleep)
  }

  /** Stops tracking a root that this node no longer owns. */
  forget(rootPath: string): void {
    const root = this.#roots.get(rootPath)
    if (root === undefined) return
    this.#roots.delete(rootPath)
    this.#due.delete(root)
    for (const settle of root.waiting.splice(0)) settle(notOwnerFault(rootPath))
    this.replicator.forget(rootPath)
  }

  /** @returns the pending acknowledgements for a replacement mirror; `seq` is 0 if only the root sync is awaited */
  close(): PendingAck[] {
    this.#isClosed = true
    const whole = [...this.#roots.values()].flatMap(({ top: rootPath, waiting }) =>
      waiting.splice(0).map((settle) => ({ id: rootPath, seq: 0, settle })),
    )
    return [...this.replicator.close(), ...whole]
  }

  #root(rootPath: string): Root {
    const known = this.#roots.get(rootPath)
    if (known !== undefined) return known
    const state = { isHeld: false, isStarted: false, isAsleep: false, isWhole: false }
    const root = { top: rootPath, epoch: 0, ...state, waiting: [] }
    this.#roots.set(rootPath, root)
    return root
  }

  /** The mirror must not take over the root until it is in sync again. */
  #onReset(id: string): void {
    const rootPath = this.#deps.topOf(id)
    if (rootPath === undefined) return
    const root = this.#root(rootPath)
    root.isWhole = root.isHeld = false
    const nothing = { top: rootPath, epoch: noEpoch }
    this.replicator.client.hold(this.#deps.since(), [nothing]).catch(() => undefined)
    this.sync(rootPath)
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
    void this.#syncRoot(root).finally(() => {
      this.#running--
      this.#startSome()
    })
  }

  async #syncRoot(root: Root): Promise<void> {
    root.epoch = this.#deps.epochOf(root.top)
    try {
      do {
        root.isWhole = true
        for await (const id of idsBelow(this.#deps, root.top)) await this.replicator.catchUp(id)
      } while (!root.isWhole)
      this.#ready.push(root)
      if (this.#ready.length === 1) this.#deps.clock.soon(() => void this.#reportInSync())
    } catch (error) {
      root.isStarted = false
      const isOurs = this.#deps.topOf(root.top) === root.top && this.#roots.get(root.top) === root
      if (isOurs) this.#retry(root)
      else {
        const fault = Fault.wrap(error, 'node-lost', `Cannot copy the records of "${root.top}"`)
        for (const settle of root.waiting.splice(0)) settle(fault)
      }
    }
  }

  async #reportInSync(): Promise<void> {
    const ready = this.#ready
    this.#ready = []
    for (let from = 0; from < ready.length; from += namesPerMessageMax) {
      const some = ready.slice(from, from + namesPerMessageMax)
      const roots = some.flatMap(({ top: rootPath, epoch, isWhole }) =>
        isWhole ? { top: rootPath, epoch } : [],
      )
      const isMirror = await this.replicator.client.hold(this.#deps.since(), roots).catch(() => false)
      for (const root of some) this.#onReported(root, isMirror)
    }
  }

  #onReported(root: Root, isMirror: boolean): void {
    root.isStarted = false
    root.isHeld = isMirror && root.isWhole
    // The peer may not know yet that it is a mirror.
    if (!root.isHeld) this.#retry(root)
    else for (const settle of root.waiting.splice(0)) settle(undefined)
    if (root.isHeld && root.isAsleep) this.forget(root.top)
  }

  #retry(root: Root): void {
    const { clock } = this.#deps
    if (!this.#isClosed) clock.alarm(clock.now() + copyRetryMs, () => this.sync(root.top))
  }
}

/** Yields the root and its descendants with records, excluding nested roots. */
export async function* idsBelow(
  { journal, topOf }: Pick<MirrorDeps, 'journal' | 'topOf'>,
  rootPath: string,
): AsyncGenerator<string> {
  yield rootPath
  const beginning = `${rootPath}/`
  for (let after = beginning, most = idsFirst; ; most = Math.min(idsAtOnceMax, most * idsFirst)) {
    const heads = await journal.heads(after, most)
    for (const { id } of heads) {
      if (!id.startsWith(beginning)) return
      if (topOf(id) === rootPath) yield id
    }
    const last = heads.at(-1)
    if (last === undefined) return
    after = last.id
  }
}

export function notOwnerFault(rootPath: string): Fault {
  return new Fault(
    'journal-fenced',
    `Cannot copy the records of "${rootPath}": this node no longer owns it`,
    {
      hint: 'Let this actor stop: it continues at its new home.',
      outcome: 'unknown',
      details: { id: rootPath },
    },
  )
}
