// Opens a command's stream on several nodes, including members that join later.
import { Fault } from '../../../../runtime/fault.ts'
import { locatedAt } from './location.ts'
import type { TargetNodes } from './fan-out.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { RemoteBatch } from './command-client.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { Source, SourceBatch, Sources } from './source.ts'

export interface NodeSourceDeps<R> {
  readonly name: string
  readonly clock: Clock
  /** The current targets. */
  asked(): TargetNodes
  own(): AsyncIterable<R>
  remote(member: Member): AsyncIterable<RemoteBatch>
}

/** The local source has id 0; a remote source has its negated member number. */
export class NodeSources<R> implements Sources<R> {
  readonly #opened = new Set<number>()
  readonly #deps: NodeSourceDeps<R>

  constructor(deps: NodeSourceDeps<R>) {
    this.#deps = deps
  }

  get clock(): Clock {
    return this.#deps.clock
  }

  fresh(): Source<R>[] {
    const { name, own, remote, asked } = this.#deps
    const { isOwn, members, isNamed } = asked()
    const sources = isOwn && this.#isNew(0) ? [{ slot: 0, id: 0, batches: oneByOne(own(), name) }] : []
    const others = members.filter(({ number }) => this.#isNew(number))
    return [
      ...sources,
      ...others.map((member) => {
        const batches = located<R>(remote(member), member)
        return { slot: 0, id: -member.number, batches: isNamed ? batches : untilLost(batches) }
      }),
    ]
  }

  #isNew(number: number): boolean {
    if (this.#opened.has(number)) return false
    this.#opened.add(number)
    return true
  }
}

async function* oneByOne<R>(
  records: AsyncIterable<R>,
  name: string,
): AsyncGenerator<SourceBatch<R>, void, void> {
  for await (const record of records) yield { slot: 0, id: 0, records: [locatedAt(record, name)], dropped: 0 }
}

async function* located<R>(
  batches: AsyncIterable<RemoteBatch>,
  { number, name }: Member,
): AsyncGenerator<SourceBatch<R>, void, void> {
  for await (const { records, dropped } of batches) {
    // The remote node runs the same command, so the records have type R.
    const here = (records as readonly R[]).map((record) => locatedAt(record, name))
    yield { slot: 0, id: -number, records: here, dropped }
  }
}

/** A fault on one node ends only that node's stream. */
async function* untilLost<R>(
  batches: AsyncIterable<SourceBatch<R>>,
): AsyncGenerator<SourceBatch<R>, void, void> {
  try {
    yield* batches
  } catch (error) {
    if (!Fault.is(error)) throw error
  }
}
