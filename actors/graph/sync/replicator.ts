// Decides which feeds each peer may read and write, and stores what arrives.
import { EventEmitter } from 'node:events'
import { messageOf } from '../../shared/values.ts'
import { BackgroundTask } from '../background-task.ts'
import { isStorageError } from '../store/database.ts'
import { baseOf, graphFeed, isGraphFeed } from '../store/feed-names.ts'
import { Connections } from './connections.ts'
import { Pairing } from './pairing.ts'
import { Relay } from './relay.ts'
import type { ChunkRequest } from '../attachments/chunk-store.ts'
import type { Remote } from '../attachments/transfers.ts'
import type { Graph } from '../store/graph.ts'
import type { Roster } from '../keys/roster.ts'
import type { Entry, FeedLog } from '../store/feed-log.ts'
import type { Code } from './codes.ts'
import type { ConnectionHandler, Target } from './connections.ts'
import type { Frame } from './protocol.ts'
import type { Session } from './session.ts'

const removalNotice = 'This device was removed from the graph'
const upgradeNotice =
  'One of the two devices runs an earlier release of Troupe, and shows no edits from the other until it is upgraded'
const fullNotice = 'The relay is full; raise its graph.relayBytes'

export interface SyncOptions {
  /** `HOST:PORT` for other devices. Default: a free port on loopback. */
  readonly listen?: string | undefined
  /** The `HOST:PORT` that others dial, if it differs. */
  readonly announce?: string | undefined
  readonly relayBytes?: number | undefined
}

export class Replicator extends EventEmitter<{ received: [] }> implements ConnectionHandler {
  readonly connections: Connections
  readonly pairing: Pairing
  readonly relay: Relay
  readonly counters: { sentBytes: number; rejected: number } = { sentBytes: 0, rejected: 0 }
  /** The last problem with each peer. */
  readonly problems: Map<string, string> = new Map()
  readonly #log: FeedLog
  readonly #roster: Roster
  readonly #graph: Graph
  readonly #remotes = new Map<Session, Remote>()
  readonly #options: SyncOptions
  readonly #warn: (message: string) => void
  readonly #push: BackgroundTask
  readonly #subscribe: BackgroundTask

  constructor(
    log: FeedLog,
    roster: Roster,
    graph: Graph,
    options: SyncOptions,
    warn: (message: string) => void,
  ) {
    super()
    this.#log = log
    this.#roster = roster
    this.#graph = graph
    this.#options = options
    this.#warn = warn
    this.connections = new Connections(log, options.listen, this)
    this.pairing = new Pairing(log, roster)
    this.relay = new Relay(log, graph.attachments.chunks, options.relayBytes)
    const eachSession = (work: (session: Session) => unknown): BackgroundTask =>
      new BackgroundTask(
        () => this.connections.sessions.forEach(work),
        (error) => warn(`Graph sync failed: ${messageOf(error)}`),
      )
    this.#push = eachSession(
      (session) => (this.counters.sentBytes += session.push(this.#sharedFeeds(session))),
    )
    this.#subscribe = eachSession((session) => this.#want(session))
    log.on('appended', () => this.#push.request())
    roster.on('changed', () => this.refresh())
  }

  get relays(): Code[] {
    return this.#log.list('relay')
  }

  /** Renews the requests to all peers after the set of feeds has changed. */
  refresh(): void {
    this.#subscribe.request()
    this.#push.request()
  }

  targets(): Target[] {
    return [...this.#roster.peers, ...this.relays, ...this.pairing.codes]
  }

  isAdmitted(session: Session): boolean {
    return this.relay.has(session)
  }

  listening(bound: readonly string[]): void {
    const { announce } = this.#options
    const { self } = this.#roster
    const addresses = announce === undefined ? bound : [announce]
    if (addresses.join() !== self.addresses.join()) this.#roster.putDevice({ ...self, addresses })
  }

  opened(session: Session): void {
    this.problems.delete(session.peer)
    this.#want(session)
  }

  received(session: Session, frame: Frame): void {
    const isDevice = (): boolean => this.#roster.members.some(({ id }) => id === session.peer)
    if (frame.kind === 'chunk-response') return
    if (frame.kind === 'chunk-request') return this.#respond(session, frame, isDevice())
    if (frame.kind === 'want' && (isDevice() || this.#relayOf(session)))
      this.#addRemote(session, frame.hasChunks === true)
    if (frame.kind === 'want' && frame.hasChunks !== true && isDevice()) {
      this.failed(session.peer, upgradeNotice)
      session.send({ kind: 'problem', message: upgradeNotice })
    }
    if (frame.kind === 'problem' && frame.message === removalNotice && isDevice())
      this.#roster.noteRemovalBy(session.peer)
    if (frame.kind === 'want' && frame.token !== '') this.relay.admit(session, frame.token)
    else if (frame.kind === 'entries') this.#store(session, frame.entries)
    else if (frame.kind === 'problem') this.failed(session.peer, frame.message)
    else if (frame.kind === 'presence' && this.#relayOf(session)) session.online = frame.online
    else if (frame.kind === 'pair' && frame.to !== this.#log.keys.id) this.relay.forward(session, frame)
    else if (frame.kind === 'pair') {
      const response = this.pairing.receive(frame)
      if (response !== undefined) session.send(response)
    }
    this.#push.request()
  }

  closed(session: Session): void {
    this.relay.release(session)
    const remote = this.#remotes.get(session)
    if (remote !== undefined) this.#graph.attachments.transfers.remove(remote)
    this.#remotes.delete(session)
  }

  failed(peer: string, problem: string): void {
    this.counters.rejected++
    if (this.problems.get(peer) === problem || !this.targets().some(({ id }) => id === peer)) return
    this.problems.set(peer, problem)
    this.#warn(`Graph sync with ${peer.slice(0, 8)}: ${problem}`)
  }

  async stop(): Promise<void> {
    await Promise.all([this.#push.stop(), this.#subscribe.stop(), this.connections.stop()])
  }

  #addRemote(session: Session, hasChunks: boolean): void {
    const keepsCopies = (): boolean => this.#relayOf(session) !== undefined
    if (!hasChunks && keepsCopies())
      this.failed(session.peer, 'The relay carries no attachments until it is upgraded')
    if (!hasChunks || this.#remotes.has(session)) return
    const remote: Remote = { keepsCopies, ask: (request) => session.ask(request) }
    this.#remotes.set(session, remote)
    this.#graph.attachments.transfers.add(remote)
  }

  /** Members read chunks, and the clients of a relay also store them. A member drops none, because this device has its own bin. */
  #respond(session: Session, request: ChunkRequest, isMember: boolean): void {
    const { devices, cutoffs } = this.#roster.state
    const isClient = this.relay.has(session) && !(session.peer in cutoffs)
    if (!isMember && !isClient) return session.send({ kind: 'chunk-response', isStored: false })
    const isFull = isClient && request.op === 'put' && !this.relay.takesChunks
    if (isFull) session.send({ kind: 'problem', message: fullNotice })
    const isAllowed = { has: true, get: true, put: isClient && !isFull, drop: !(session.peer in devices) }[
      request.op
    ]
    const { chunks, transfers } = this.#graph.attachments
    session.send({
      kind: 'chunk-response',
      ...chunks.respond(isAllowed ? request : { ...request, op: 'has' }),
    })
    if (isMember && request.op === 'put') transfers.emit('arrived')
  }

  #relayOf({ peer }: Session): Code | undefined {
    return this.#log.read(`relay/${peer}`)
  }

  #want(session: Session): void {
    if (session.peer in this.#roster.state.cutoffs) session.send({ kind: 'problem', message: removalNotice })
    session.want(this.#sharedFeeds(session), this.#relayOf(session)?.secret)
  }

  #sharedFeeds(session: Session): Set<string> {
    if (this.relay.has(session)) return new Set(session.heads.keys().map(baseOf))
    const self = this.#log.keys.id
    const { devices, cutoffs } = this.#roster.state
    const isRelay = this.#relayOf(session) !== undefined
    const isMember = session.peer in devices && !(session.peer in cutoffs)
    const peers = this.#roster.peers.filter(({ id }) => isRelay || id === session.peer)
    return new Set([
      ...(isRelay || isMember ? Object.keys(devices).map(graphFeed) : []),
      ...peers.flatMap(({ id }) => [`${self}/${id}`, `${id}/${self}`]),
    ])
  }

  #store(session: Session, entries: readonly Entry[]): void {
    const isClient = this.relay.has(session)
    if (isClient && this.relay.isFull) return session.send({ kind: 'problem', message: fullNotice })
    const feeds = this.#sharedFeeds(session)
    this.#log.atomically(() => {
      for (const entry of entries.filter(({ feed }) => feeds.has(baseOf(feed)))) {
        const isRefused =
          isGraphFeed(entry.feed) &&
          (isClient ? this.#roster.isPastCutoff(entry) : !this.#roster.accepts(entry))
        try {
          if (!isRefused) this.#log.receive(entry)
          // A removal must take effect before the next entry is judged.
          if (entry.keyId === 'roster') this.#roster.mergeReceived()
        } catch (error) {
          if (isStorageError(error)) throw error
          this.failed(session.peer, messageOf(error))
          session.send({ kind: 'problem', message: messageOf(error) })
        }
      }
    })
    this.emit('received')
  }
}
