// The ledger's API: appends, queries, proofs and exports.
import { randomUUID } from 'node:crypto'
import { Fault, Node } from 'troupe'
import { Checkpoints } from './checkpoints.ts'
import { CommandOutbox } from './command-outbox.ts'
import { serializeEntry } from './entry.ts'
import { LogClient } from './log-client.ts'
import { log, logPath } from './log.ts'
import { tileSize } from './tile.ts'
import { exportHeader } from './verify/formats.ts'
import { Writer } from './writer.ts'
import type { AppContext, Self } from 'troupe'
import type { Checkpoint, Entry, InclusionProof, NewEntry } from './verify/formats.ts'

const leavesPerChunk = 32

export interface EntryFilter {
  /** Only entries with a lower index, for paging. */
  readonly before?: number | undefined
  /** Default 50. */
  readonly limit?: number | undefined
  /** A prefix of the kind. */
  readonly kind?: string | undefined
  readonly actor?: string | undefined
  readonly subject?: string | undefined
}

type ActorHost = Pick<Self, 'ref' | 'lookup' | 'node' | 'now'>

/** The cluster's ledger. An actor in any thread of a trusted node can append to it. */
export function ledger(node: Node): Ledger
export function ledger(self: Node | ActorHost): Pick<Ledger, 'append'>
export function ledger(host: Node | ActorHost): Pick<Ledger, 'append'> {
  if (host instanceof Node) return host.apps.stateOf<Ledger>('ledger')
  return { append: (entry) => appendFromActor(host, entry) }
}

/** An actor has no writer ID, so the entry's ID makes its retries safe. */
async function appendFromActor(self: ActorHost, entry: NewEntry): Promise<{ index: number }> {
  const json = serializeEntry({ ...entry, id: entry.id ?? randomUUID() }, self.node.name, self.now())
  const ref = self.lookup(log, logPath)
  const [index] = await ref.ask('append', ['', 0, json].join('\n'), { retry: true })
  return { index: index as number }
}

export class Ledger {
  /** False on an untrusted node, which does not get the cluster key. */
  readonly isWritable: boolean
  readonly writer: Writer
  readonly checkpoints: Checkpoints
  /** @internal */
  readonly outbox: CommandOutbox
  readonly #client: LogClient
  readonly #nodeName: string

  constructor(app: AppContext) {
    this.isWritable = app.cluster.isTrusted
    this.#nodeName = app.nodeName
    this.#client = new LogClient(app)
    this.writer = new Writer(app, (batch) => this.#client.append(batch))
    this.checkpoints = new Checkpoints(app, this.#client)
    this.outbox = new CommandOutbox(app, {
      writer: this.writer,
      tree: () => this.#client.tree(),
      knownSize: () => this.checkpoints.witness.size,
    })
  }

  /** Resolves once the entry is durable. Rejects with `entry-invalid`, `ledger-full` or `ledger-unavailable`. */
  async append(entry: NewEntry): Promise<{ index: number }> {
    if (!this.isWritable) {
      throw new Fault('ledger-forbidden', 'Cannot append to the ledger from an untrusted node', {
        hint: 'Append on a trusted node.',
      })
    }
    return this.writer.write(serializeEntry(entry, this.#nodeName, Date.now()))
  }

  /** Matching entries, newest first. Filters scan the ledger backwards. */
  async entries(filter: EntryFilter = {}, signal?: AbortSignal): Promise<Entry[]> {
    const { before = Infinity, limit = 50 } = filter
    await this.outbox.recover()
    await this.writer.flushed()
    const tree = await this.#client.tree()
    const found: Entry[] = []
    let end = Math.min(before, tree.size)
    while (end > 0 && found.length < limit) {
      signal?.throwIfAborted()
      const start = Math.floor((end - 1) / tileSize) * tileSize
      const entries = (await tree.leaves(start, end)).map((leaf) => JSON.parse(leaf) as Entry)
      found.push(...entries.filter((entry) => matches(entry, filter)).toReversed())
      end = start
    }
    return found.slice(0, limit)
  }

  /** A signed head that covers everything appended so far. */
  async checkpoint(): Promise<Checkpoint> {
    await this.outbox.recover()
    await this.writer.flushed()
    return (await this.checkpoints.create()).checkpoint
  }

  /** Rejects with `entry-unknown`. */
  async prove(index: number): Promise<InclusionProof> {
    const checkpoint = await this.checkpoint()
    const tree = await this.#client.tree()
    const proof = await tree.inclusionProof(index, checkpoint.size)
    const [leaf = ''] = await tree.leaves(index, index + 1)
    return { index, leaf, proof, checkpoint }
  }

  /** Proves that the first `to` entries, by default all, extend the first `from`. */
  async consistency(from: number, to?: number): Promise<{ from: number; to: number; proof: string[] }> {
    const tree = await this.#client.tree()
    to ??= tree.size
    return { from, to, proof: await tree.consistencyProof(from, to) }
  }

  /** Yields chunks of whole lines. Write a newline after each. */
  async *export(): AsyncGenerator<string> {
    const checkpoint = await this.checkpoint()
    const tree = await this.#client.tree()
    yield JSON.stringify({ ...exportHeader, checkpoint })
    for (let start = 0; start < checkpoint.size; start += leavesPerChunk) {
      yield (await tree.leaves(start, Math.min(checkpoint.size, start + leavesPerChunk))).join('\n')
    }
  }
}

function matches(entry: Entry, { kind = '', actor, subject }: EntryFilter): boolean {
  // A command records a user's name as it was typed.
  const namesUser = /^(user|voter|totp) |^login$/.test(entry.kind)
  return (
    entry.kind.startsWith(kind) &&
    (actor === undefined || userKey(actor) === userKey(entry.actor)) &&
    (subject === undefined ||
      subject === entry.subject ||
      (namesUser && userKey(subject) === userKey(entry.subject ?? '')))
  )
}

/** User names ignore case, while IDs such as `oidc:SUB` do not. */
function userKey(name: string): string {
  return name.includes(':') ? name : name.trim().normalize('NFKC').toLowerCase()
}
