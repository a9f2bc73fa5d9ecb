// Erases an actor from every trusted node of an embedded cluster. Each node passes its erasures on to all members,
// so a node that was away learns of them when it returns.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { endSubtree, streamsWithin } from '../../../journal/end-subtree.ts'
import { ErasureLog, parseErasures } from './erasure-log.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { findInAncestors, isPath, prefixesOf } from '../../../../runtime/contracts/path.ts'
import { holdersOf, shardIn, writerOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { findOlder, LocalEraser } from './local-eraser.ts'
import { notOwnerFault } from '../ownership.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { recordsUnavailable } from '../../../hosting/thread-rpc/unavailable.ts'
import { threadEpochs } from '../../../hosting/directory/cluster-directory.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { definePeerCall } from '../../peer-calls/peer-call.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { Erasure } from './erasure-log.ts'
import type { LocalEraserDeps } from './local-eraser.ts'
import type { MirroredJournal } from '../mirrored-journal.ts'
import type { Ownership } from '../ownership.ts'
import type { PeerCalls } from '../../peer-calls/peer-calls.ts'

const erasuresPerOffer = 256
const retryMs = { first: 500, last: 60_000 }

const endCall = definePeerCall<string, Omit<Erasure, 'id'>>('erase-end', {
  callers: 'trusted',
  parse: parsePath,
})
const offerCall = definePeerCall<readonly Erasure[], string | null>('erase-offer', {
  callers: 'trusted',
  parse: parseErasures,
})

export interface ErasuresDeps extends Pick<LocalEraserDeps, 'removeDerived'> {
  readonly journal: MirroredJournal
  readonly codec: CommitCodec
  readonly clock: Clock
  readonly ownership: Ownership
  facts(): ClusterFacts
  member(): number
  readonly calls: PeerCalls
}

export interface ErasureProgress {
  readonly erasedOn: readonly string[]
  readonly pending: readonly { readonly node: string; readonly reason: string }[]
  /** Former members that had a journal. */
  readonly absent: readonly string[]
}

export class Erasures {
  readonly log: ErasureLog
  readonly #deps: ErasuresDeps
  readonly #eraser: LocalEraser
  /** By member, how many erasures of the log it has carried out. */
  readonly #confirmed = new Map<number, number>()
  /** The members that are being informed, and whether the log has grown meanwhile. */
  readonly #informing = new Map<number, boolean>()
  #isClosed = false

  constructor(deps: ErasuresDeps) {
    const { journal, codec, clock } = deps
    this.#deps = deps
    this.log = new ErasureLog({ journal: journal.own, codec }, clock)
    this.#eraser = new LocalEraser({
      ...deps,
      journal: journal.own,
      log: this.log,
      erased: () => this.inform(),
    })
    deps.calls.serve(endCall, (path) => this.#endAsOwner(path))
    deps.calls.serve(offerCall, (erasures) => this.#eraser.offer(erasures))
  }

  /**
   * Has the owner append tombstones.
   * @returns undefined if the path is neither an entity, nor a root, nor below one
   * @throws {Fault} `records-unavailable` `node-lost`, and those of `Journal.append`
   */
  async begin(path: string): Promise<Omit<Erasure, 'id'> | undefined> {
    const { ownership, calls } = this.#deps
    const facts = this.#deps.facts()
    const key = ownership.keyOf(path)
    if (key === undefined) return this.#beginStopped(path)
    const unavailable = recordsUnavailable(facts, key, path)
    if (unavailable !== undefined) throw unavailable
    const shard = facts.shards()[shardIn(key) ?? -1]
    const owner = shard === undefined ? (facts.home(key)?.member ?? 0) : writerOf(shard)
    return await calls.ask(owner, endCall, path)
  }

  /** Makes every member start the erasure, and reports which have finished it. */
  async progress(erasure: Erasure): Promise<ErasureProgress> {
    const facts = this.#deps.facts()
    const members = [...facts.members()].filter(isTrusted)
    const reasons = await Promise.all(members.map(({ number }) => this.#offer(number, [erasure])))
    const results = members.map(({ name }, index) => ({ node: name, reason: reasons[index] ?? null }))
    const former = new Set(facts.ended().map(({ name }) => name))
    return {
      erasedOn: results.filter(({ reason }) => reason === null).map(({ node }) => node),
      pending: results.flatMap(({ node, reason }) => (reason === null ? [] : { node, reason })),
      absent: [...former].filter(
        (name) => facts.journalOf(name)?.isTrusted === true && !facts.memberByName(name),
      ),
    }
  }

  /** Repeats an erasure if a root's records have arrived after it. @returns true if they need none */
  async isFreeOfErased(rootPath: string): Promise<boolean> {
    const journal = this.#deps.journal.own
    if (this.#eraser.isBusy) return false
    if ((await this.log.after(0, 1)).length === 0) return true
    for (const id of await streamsWithin(journal, rootPath))
      for (const path of [id, ...prefixesOf(id)]) {
        const erasure = await this.log.lastOf(path)
        const bound = erasure && (new Map(erasure.ended).get(id) ?? erasure.epoch)
        if (erasure === undefined || (await findOlder(journal, id, bound ?? 0)) === undefined) continue
        await this.#eraser.offer([{ ...erasure, id: digestOf(`${erasure.id} ${journal.tip}`) }])
        return false
      }
    return true
  }

  /** Passes the log on to the members that lack some of it. Call when the members change. */
  inform(): void {
    const facts = this.#deps.facts()
    for (const number of this.#confirmed.keys()) if (!facts.member(number)) this.#confirmed.delete(number)
    for (const member of facts.members()) {
      if (!isTrusted(member) || member.number === this.#deps.member()) continue
      const isRunning = this.#informing.has(member.number)
      this.#informing.set(member.number, true)
      if (!isRunning) void this.#inform(member.number)
    }
  }

  close(): void {
    this.#isClosed = true
  }

  async #inform(number: number): Promise<void> {
    const { clock, facts } = this.#deps
    for (let delayMs = retryMs.first; !this.#isClosed && facts().member(number) !== undefined;) {
      this.#informing.set(number, false)
      const count = this.#confirmed.get(number) ?? 0
      const page = await this.log.after(count, erasuresPerOffer).catch(() => undefined)
      if (page?.length === 0) {
        if (this.#informing.get(number) !== true) break
      } else if (page !== undefined && (await this.#offer(number, page)) === null) {
        this.#confirmed.set(number, count + page.length)
        delayMs = retryMs.first
      } else {
        await pause(clock, delayMs)
        delayMs = Math.min(delayMs * 2, retryMs.last)
      }
    }
    this.#informing.delete(number)
  }

  /** @returns null once the member has carried them out, otherwise why not */
  async #offer(number: number, erasures: readonly Erasure[]): Promise<string | null> {
    try {
      return await this.#deps.calls.ask(number, offerCall, erasures)
    } catch (error) {
      return describeThrown(error).message
    }
  }

  async #endAsOwner(path: string): Promise<Omit<Erasure, 'id'>> {
    const { ownership, clock } = this.#deps
    const unit = ownership.ofActor(path)
    if (unit === undefined) throw notOwnerFault(path)
    return { path, epoch: unit.firstEpoch, ended: await endSubtree(this.#deps, clock, path) }
  }

  /** A stopped root has no owner, so each holder ends its own copy. One that is away could revive the records. */
  async #beginStopped(path: string): Promise<Omit<Erasure, 'id'> | undefined> {
    const facts = this.#deps.facts()
    const holders = findInAncestors(path, (key) => {
      const nodes = holdersOf(facts.replicas(key))
      return nodes.length === 0 ? undefined : nodes
    })
    if (holders === undefined && (await this.#deps.journal.head(path)) === undefined) return undefined
    const away = holders?.filter((node) => facts.replicaMember(node) === undefined) ?? []
    if (away.length === 0) return { path, ended: [], epoch: (facts.lastEpoch + 1) * threadEpochs }
    throw new Fault(
      'records-unavailable',
      `Cannot erase the stopped actor "${path}": its records are also held by ${away.join(', ')} (down)`,
      {
        hint: 'Start those nodes, or spawn the actor and erase it while it runs.',
        details: { holders: away },
      },
    )
  }
}

function parsePath(input: unknown): string | undefined {
  return typeof input === 'string' && isPath(input) ? input : undefined
}
