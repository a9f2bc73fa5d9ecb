// Connects a simulated node to the database model. The council, the journal writer and the rollback check are production code.
import { sharedJournalTransfer } from '../../../node/cluster/moves/journal-transfer.ts'
import { Continuity } from '../../../node/stores/postgres/continuity.ts'
import { PostgresCouncil } from '../../../node/stores/postgres/council/postgres-council.ts'
import { StoreJournal } from '../../../node/stores/postgres/journal/store-journal.ts'
import { claimRejected } from '../../../node/stores/postgres/journal/writer.ts'
import { storeLeaseMsDefault } from '../../../node/store-options.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { DatabaseModel } from './database-model.ts'
import { compareWakeTimes } from '../../../runtime/contracts/journal.ts'
import type { Cluster } from '../../../node/cluster/cluster.ts'
import type { CouncilBackend } from '../../../node/stores/postgres/council/council-backend.ts'
import type { JournalBackend } from '../../../node/stores/postgres/journal/journal-backend.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Append, FeedPage, Journal, JournalHead, WakeTime } from '../../../runtime/contracts/journal.ts'
import type { StoreConnection, StoreProcess } from '../../testing/test-cluster.ts'

const retryDelayMs = 200

export class DatabaseServer {
  model: DatabaseModel = new DatabaseModel()
  /** Rises whenever all connections break. */
  generation = 0
  isUp = true
  /** How much longer a statement takes if it writes. */
  commitMs = 0
  /** Replaces `commitMs` for the nodes of these names. */
  readonly slowLinksMs: Map<string, number> = new Map()
  /** The `lease_ms` of nodes that start from now on. */
  leaseMs: number = storeLeaseMsDefault
  /** Names of the nodes that cannot reach the database. */
  readonly cutOff: Set<string> = new Set()
}

export class DatabaseConnection implements StoreConnection {
  readonly journal: Journal
  readonly continuity: Continuity
  cluster: Cluster | undefined
  readonly #server: DatabaseServer
  readonly #process: StoreProcess
  #verifiedGeneration = -1

  constructor(server: DatabaseServer, process: StoreProcess) {
    this.#server = server
    this.#process = process
    this.continuity = new Continuity(() => process.clock.wall())
    this.journal = new ModelJournal(this, process.clock)
  }

  readonly openCouncil: StoreConnection['openCouncil'] = (machine) => {
    const { name, clock, peer, random } = this.#process
    const ids = random.fork('proposals')
    const newId = (): string => `${peer} ${ids.integer(2 ** 32)} ${ids.integer(2 ** 32)}`
    const backend = councilBackend(this, this.#server.leaseMs)
    return PostgresCouncil.start(name, { backend, clock, machine, peer, newId, receive: () => false })
  }

  attach(cluster: Cluster): void {
    this.cluster = cluster
    cluster.moves.journalTransfer = sharedJournalTransfer
  }

  /** One attempt. A connection that breaks on the way back leaves the statement committed. */
  async send<T>(statement: (model: DatabaseModel) => T): Promise<T> {
    const { generation } = this.#server
    if (this.#verifiedGeneration !== generation) {
      await this.continuity.verify('', async () => [
        { missing: await this.#roundTrip(generation, (model) => model.missing(this.continuity)) },
      ])
      this.#verifiedGeneration = generation
    }
    return await this.#roundTrip(generation, statement)
  }

  /** Delays a writing statement by the server's sync. Others see its changes only afterwards. */
  async commit<T>(send: () => Promise<T>): Promise<T> {
    const delayMs = this.#server.slowLinksMs.get(this.#process.name) ?? this.#server.commitMs
    if (delayMs > 0) await pause(this.#process.clock, delayMs)
    return await send()
  }

  /** Retries until the outage ends, like `Database.query`. */
  async query<T>(statement: (model: DatabaseModel) => T, onRetry?: () => void): Promise<T> {
    for (;;) {
      try {
        return await this.send(statement)
      } catch (error) {
        if (!(error instanceof ConnectionLost)) throw error
        onRetry?.()
        await pause(this.#process.clock, retryDelayMs * (0.5 + this.#process.random.next()))
      }
    }
  }

  async #roundTrip<T>(generation: number, statement: (model: DatabaseModel) => T): Promise<T> {
    if (this.continuity.loss !== undefined) throw this.continuity.loss
    await this.#travel(generation)
    const result = statement(this.#server.model)
    await this.#travel(generation)
    return result
  }

  async #travel(generation: number): Promise<void> {
    await pause(this.#process.clock, 1 + this.#process.random.integer(8))
    const isReachable = this.#server.isUp && !this.#server.cutOff.has(this.#process.name)
    if (!isReachable || this.#server.generation !== generation) throw new ConnectionLost()
  }
}

class ConnectionLost extends Error {}

function councilBackend(connection: DatabaseConnection, leaseMs: number): CouncilBackend {
  const { continuity } = connection
  const write = <T>(statement: (model: DatabaseModel) => T): Promise<T> =>
    connection.commit(() => connection.send(statement))
  return {
    leaseMs,
    isConnected: true,
    continuity,
    propose: (id, command) => write((model) => model.propose(id, command)),
    readPage: (applied) => connection.send((model) => model.readPage(applied)),
    readSnapshot: () => Promise.resolve(undefined),
    heartbeat: (member, watched, durationMs) =>
      continuity.renew(member, () =>
        write((model) => model.heartbeat(member, durationMs, [member, ...watched])),
      ),
    expire: (lease, removal) => write((model) => model.expire(lease, removal)),
  }
}

function journalBackend(connection: DatabaseConnection): JournalBackend {
  return {
    claim: (claims, unused) =>
      connection.commit(() => connection.query((model) => model.claim(claims, unused))),
    async append(rows, onRetry) {
      const result = await connection.commit(() => connection.query((model) => model.append(rows), onRetry))
      const written = rows.actors.find(({ head }) => !result.rejected.includes(head.id))
      if (written !== undefined) connection.continuity.saw({ head: { ...written.head } })
      return result
    },
    replay: (range) => connection.query((model) => model.replay(range)),
    read: (id, after, countMax) =>
      connection.query((model) =>
        model
          .recordsOf(id)
          .filter(({ seq, position }) => seq > after.seq || (seq === after.seq && position > after.position))
          .slice(0, countMax),
      ),
    find: (id, tag) =>
      connection.query((model) => model.recordsOf(id).findLast(({ tags }) => tags.includes(tag))),
    head: (id) => connection.query((model) => model.heads().find((head) => head.id === id)),
  }
}

/** The workload has no projections, so the model has no feed. */
class ModelJournal extends StoreJournal implements Journal {
  readonly tip = 1
  readonly #wakeListeners = new Set<() => void>()
  readonly #connection: DatabaseConnection

  constructor(connection: DatabaseConnection, clock: Clock) {
    super(
      journalBackend(connection),
      () => {},
      () => new Promise((resolve) => clock.later(resolve)),
    )
    this.#connection = connection
  }

  override append(append: Append, ended: Parameters<Journal['append']>[1]): void {
    super.append(append, (fault) => {
      ended(fault)
      if ((append.wakeMs ?? Infinity) !== Infinity) for (const listener of this.#wakeListeners) listener()
    })
  }

  onWakes(listener: () => void): () => void {
    this.#wakeListeners.add(listener)
    return () => void this.#wakeListeners.delete(listener)
  }

  feed(): Promise<FeedPage> {
    invariant(false, 'The database model has no feed')
  }

  onTip(): () => void {
    return () => {}
  }

  onOwnAppend(): () => void {
    return () => {}
  }

  wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<readonly WakeTime[]> {
    return this.#connection.query((model) =>
      model
        .heads()
        .filter(({ wakeMs }) => wakeMs <= untilMs && wakeMs < Infinity)
        .filter((head) => after === undefined || compareWakeTimes(head, after) > 0)
        .toSorted(compareWakeTimes)
        .slice(0, countMax),
    )
  }

  heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    return this.#connection.query((model) =>
      model
        .heads()
        .filter(({ id }) => id > (after ?? ''))
        .slice(0, countMax),
    )
  }

  protected claimant(id: string): number | undefined {
    const member = this.#connection.cluster?.member
    if (member === 0) throw claimRejected(id)
    return member
  }
}
