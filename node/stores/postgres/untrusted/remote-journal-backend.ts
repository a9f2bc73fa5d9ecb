// Sends an untrusted node's journal operations to a trusted node, and retries them through the others.
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { journalCall } from './journal-protocol.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { JournalHead, JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type {
  BatchRows,
  ClaimRequest,
  JournalBackend,
  RecordCursor,
  ReplayRange,
  StoredBatch,
  UnusedClaim,
} from '../journal/journal-backend.ts'
import type { HeadRow } from '../journal/rows.ts'
import type { JournalRequest } from './journal-protocol.ts'

const retryDelayMs = 100
/** An operator's query fails during an outage, whereas actors wait. */
const lookupOptions = { retryMs: 10_000 }
const finalCodes: ReadonlySet<string> = new Set([
  'journal-fenced',
  'store-failed',
  'call-invalid',
  'payload-too-large',
])

export interface JournalRoute {
  readonly cluster: Pick<Cluster, 'facts' | 'member' | 'calls'>
}

export class RemoteJournalBackend implements JournalBackend {
  /** Undefined until the node has joined. Operations wait for it. */
  route: JournalRoute | undefined
  /** When to stop retrying, on the node's clock. */
  deadlineMs = Infinity
  readonly #clock: Clock
  /** Selects the trusted node. It advances when that node fails. */
  #turn = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  claim(claims: readonly ClaimRequest[], unused: readonly UnusedClaim[]): Promise<HeadRow[]> {
    return this.#call({ type: 'claim', ids: claims.map(({ id }) => id), unused })
  }

  append(rows: BatchRows, onRetry: () => void): Promise<StoredBatch> {
    return this.#call({ type: 'append', ...rows }, { onRetry })
  }

  replay(range: ReplayRange): Promise<JournalRecord[]> {
    return this.#call({ type: 'replay', ...range })
  }

  read(id: string, after: RecordCursor, countMax: number): Promise<JournalRecord[]> {
    return this.#call({ type: 'read', id, ...after, countMax })
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    return (await this.#call<JournalRecord | null>({ type: 'find', id, tag })) ?? undefined
  }

  async head(id: string): Promise<JournalHead | undefined> {
    return (await this.#call<JournalHead | null>({ type: 'head', id }, lookupOptions)) ?? undefined
  }

  heads(after: string, countMax: number): Promise<JournalHead[]> {
    return this.#call({ type: 'heads', after, countMax }, lookupOptions)
  }

  async #call<T>(
    request: JournalRequest,
    { retryMs = Infinity, onRetry }: { retryMs?: number; onRetry?: () => void } = {},
  ): Promise<T> {
    const lastMs = this.#clock.now() + retryMs
    for (;;) {
      const turn = this.#turn
      try {
        return (await this.#send(request, turn)) as T
      } catch (error) {
        if (Fault.is(error) && finalCodes.has(error.code)) throw error
        if (this.#clock.now() >= Math.min(lastMs, this.deadlineMs)) throw unreachable(error)
      }
      onRetry?.()
      if (this.#turn === turn) this.#turn++
      await pause(this.#clock, retryDelayMs)
    }
  }

  /** The member number spreads untrusted nodes over the trusted ones. */
  #send(request: JournalRequest, turn: number): Promise<unknown> {
    if (this.route === undefined) throw unreachable(undefined)
    const { facts, member } = this.route.cluster
    const trusted = [...facts.members()].filter(isTrusted)
    const target = trusted[(member + turn) % trusted.length]
    if (target === undefined) throw unreachable(undefined)
    return this.route.cluster.calls.askInBulk(target.number, journalCall, request)
  }
}

function unreachable(cause: unknown): Fault {
  return new Fault(
    'journal-unreachable',
    'Cannot use the journal: no trusted node with access to the store responded',
    {
      hint: 'Check the trusted nodes and their database.',
      cause,
    },
  )
}
