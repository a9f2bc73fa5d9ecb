// The journal of an untrusted node of a PostgreSQL cluster: the records of the roots that were moved to it.
import { isClaimedByUntrusted } from '../../../../runtime/cluster/state/home.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { limitOf } from '../../../../runtime/contracts/journal.ts'
import { StoreJournal } from '../journal/store-journal.ts'
import { storeStopMsMax } from '../../../store-options.ts'
import { RemoteJournalBackend } from './remote-journal-backend.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { FeedPage, Journal, JournalHead, WakeTime } from '../../../../runtime/contracts/journal.ts'
import type { NodeContracts } from '../../../node-options.ts'
import type { JournalRoute } from './remote-journal-backend.ts'

export function remoteJournalContracts(
  clock: Clock,
): Pick<NodeContracts, 'journal' | 'isJournalRemote' | 'onStopping'> {
  const journal = new RemoteJournal(clock)
  return {
    journal,
    isJournalRemote: true,
    onStopping: () => journal.retryUntil(clock.now() + storeStopMsMax),
  }
}

export class RemoteJournal extends StoreJournal implements Journal {
  readonly #backend: RemoteJournalBackend

  constructor(clock: Clock) {
    const backend = new RemoteJournalBackend(clock)
    super(backend, () => {})
    this.#backend = backend
  }

  attach(route: JournalRoute): void {
    this.#backend.route = route
  }

  retryUntil(deadlineMs: number): void {
    this.#backend.deadlineMs = Math.min(this.#backend.deadlineMs, deadlineMs)
  }

  /** @throws {Fault} `journal-missing` */
  get tip(): number {
    throw feedMissing()
  }

  /** @throws {Fault} `journal-missing` */
  refreshTip(): Promise<void> {
    return Promise.reject(feedMissing())
  }

  /** @throws {Fault} `journal-missing` */
  feed(): Promise<FeedPage> {
    return Promise.reject(feedMissing())
  }

  /** There is no feed to advance. */
  onTip(): () => void {
    return () => {}
  }

  onOwnAppend(): () => void {
    return () => {}
  }

  /** Only entities are woken from the journal, and they run on trusted nodes. */
  wakes(): Promise<readonly WakeTime[]> {
    return Promise.resolve([])
  }

  async heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    this.checkOpen('list the journal')
    return await this.#backend.heads(after ?? '', limitOf(countMax))
  }

  override close(): Promise<void> {
    this.retryUntil(-Infinity)
    return super.close()
  }

  /** The trusted node decides, and knows the member. This check only gives a better message. */
  protected claimant(id: string): undefined {
    const facts = this.#backend.route?.cluster.facts
    const home = facts?.under(id)
    if (facts === undefined || (home !== undefined && !isClaimedByUntrusted(home))) return undefined
    throw new Fault(
      'journal-missing',
      `Cannot recover "${id}": an untrusted node stores records only for roots that a trusted node started`,
      { hint: "Set moves: 'anywhere' in its definition, and spawn it from a trusted node." },
    )
  }
}

function feedMissing(): Fault {
  return new Fault('journal-missing', 'Cannot read the events of a PostgreSQL cluster on an untrusted node', {
    hint: 'Run projections and event streams on a trusted node.',
  })
}
