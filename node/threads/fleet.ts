// Coordinates a node's threads: spawns roots, moves them, and respawns them after a thread is lost.
import { Border, isNode } from '../../transports/link/border.ts'
import { auditOf } from './bookkeeping.ts'
import { Crew } from './crew.ts'
import { Fault } from '../../runtime/fault.ts'
import { HeadOffice } from './head-office.ts'
import { Inquiries } from './inquiries.ts'
import { invariant } from '../../runtime/invariant.ts'
import { Journeys, moveDeadlineMsDefault } from './journeys.ts'
import { JournalDesk } from './journal-desk.ts'
import { LeaseWord } from './lease-word.ts'
import { Loading } from './loading.ts'
import { Losses } from './losses.ts'
import { Mover } from './mover.ts'
import { Resident } from './resident.ts'
import { Returns } from './returns.ts'
import { ResidentDesk } from './resident-desk.ts'
import { Starts } from './starts.ts'
import { awakenerOf } from './waking.ts'
import type { LocalRef } from '../../runtime/ref.ts'
import type { Desk } from '../../transports/link/reception.ts'
import type { FleetParts, RootRequest } from './fleet-parts.ts'
import type { Link } from '../../transports/link/link.ts'
import type { SpawnOrder } from './spawn-order.ts'
import type { Home } from '../../transports/link/record.ts'
import type { EntityKeeper } from '../entities/entity-keeper.ts'
import type { FarAwakener } from '../entities/far-awakener.ts'
import type { Books, NodeAudit } from './books.ts'
import type { Calls, MoveOutcome, Notes } from './orders.ts'

export class Fleet {
  /** Translates thread ids for other nodes. */
  readonly border: Border = new Border()
  /** Whether a peer may send on behalf of a sender. Allows everything on a standalone node. */
  maySpeak: (node: number, sender: string, sentOnBy: number, to: string) => boolean = () => true
  /** Handles RPCs from other nodes. */
  nodeDesk: Desk | undefined = undefined
  readonly office: HeadOffice
  readonly resident: Resident
  readonly crew: Crew
  readonly #parts: FleetParts
  readonly #desk: ResidentDesk
  readonly journeys: Journeys
  readonly #losses: Losses
  /** Undefined on a node without a journal. */
  readonly #journal: JournalDesk | undefined
  readonly #loading: Loading
  readonly #starts: Starts
  #lease = new LeaseWord()
  #isStopping = false

  constructor(parts: FleetParts) {
    const { runtime, definitions, failpoint } = parts
    this.#parts = parts
    this.#journal = this.#journalDesk()
    this.office = new HeadOffice(() => this.resident)
    this.office.homes.isRunning = (thread) => thread === 0 || this.crew.member(thread) !== undefined
    this.office.homes.emptied = (thread) => this.#emptied(thread)
    this.office.sleepers = this.#awakener(parts.entities)
    const { office, border } = this
    const inquiries = new Inquiries({ office, border, host: runtime.host, journal: this.#journal })
    this.#desk = new ResidentDesk(() => ({
      resident: this.resident,
      mover,
      otherCall: ({ thread }, verb, input) => inquiries.answer(thread, verb, input),
      otherNote: (link, verb, input) => this.#note(link.thread, verb, input),
    }))
    this.resident = this.#residentOf(parts)
    const mover = new Mover(
      this.resident,
      this.office.decisions,
      failpoint === undefined ? undefined : (step, top) => failpoint(0, step, top),
    )
    this.crew = this.#crewOf(parts)
    const { crew, resident } = this
    const shared = {
      host: runtime.host,
      office,
      crew,
      resident,
      journal: this.#journal,
      spawn: (thread: number, order: SpawnOrder) => this.call(thread, 'spawn', order),
      wasLost: (thread: number, fault: unknown) => resident.station.wasLost(thread, fault),
    }
    this.#loading = new Loading({ definitions, crew, load: (thread, url) => this.call(thread, 'load', url) })
    this.#starts = new Starts({ ...shared, loading: this.#loading })
    const returns = new Returns(shared)
    this.journeys = new Journeys({
      ...shared,
      returns,
      nowMs: () => runtime.host.clock.now(),
      isHosted: (definition) => this.#loading.isHosted(definition),
      leave: (thread, order) => this.call(thread, 'leave', order),
    })
    this.#losses = new Losses({ ...shared, returns, isStopping: () => this.#isStopping })
  }

  #crewOf(parts: FleetParts): Crew {
    const options = {
      name: parts.name,
      strict: parts.strict,
      journal: this.#journal !== undefined,
      threadStallMs: parts.threadStallMs,
      heapMiBMax: parts.threadHeapMiBMax,
      decisions: this.office.decisions.words,
      lease: () => (parts.isLeased === true ? this.#lease.words : undefined),
      load: () => parts.definitions.sources(),
    }
    return new Crew(parts.threads, parts.runtime.host, options, {
      started: (thread) => void this.resident.station.link(thread.id, thread.wire),
      lost: (member, why) => void this.#losses.take(member, why),
      ping: (thread) => this.call(thread, 'ping', null),
    })
  }

  #residentOf({ runtime, definitions }: FleetParts): Resident {
    return new Resident({
      thread: 0,
      runtime,
      definitions,
      office: this.office,
      desk: {
        call: (link, verb, input) => this.#deskFor(link).call(link, verb, input),
        control: (link, verb, input) => this.#deskFor(link).control(link, verb, input),
      },
      border: this.border,
      maySpeak: (...said) => this.maySpeak(...said),
      lost: (thread) => this.#losses.expect(thread),
    })
  }

  /** Peers get a separate handler, so that they cannot call thread-internal methods. */
  #deskFor({ thread }: Link): Desk {
    if (!isNode(thread)) return this.#desk
    invariant(this.nodeDesk !== undefined, 'A peer was linked to a standalone node')
    return this.nodeDesk
  }

  /** Switches entity activation to multi-threaded mode. */
  #awakener(keeper: EntityKeeper): FarAwakener<Home> {
    keeper.goFar()
    return awakenerOf({
      host: this.#parts.runtime.host,
      homes: this.office.homes,
      keeper,
      threads: () => this.crew.serving.map(({ id }) => id),
      isStopping: () => this.#isStopping,
      epochFor: (path) => this.office.epochFor(path),
      keeps: (path) => this.office.beyond?.keeps(path) !== false,
      placeFor: (path, request) => this.placeFor(path, request),
      spawn: (thread, order, definition) =>
        thread === 0 ? this.resident.spawn(order, definition) : this.call(thread, 'spawn', order),
      evict: (thread, input) => this.call(thread, 'evict', input),
    })
  }

  #journalDesk(): JournalDesk | undefined {
    const { durability } = this.#parts.runtime.host
    const isAlive = (thread: number): boolean => this.crew.member(thread)?.isLost === false
    return durability === undefined ? undefined : new JournalDesk(durability.journal, isAlive)
  }

  /**
   * Starts the workers and waits for all but the spare.
   * @throws {Fault} the startup failure of a worker
   */
  async open(count: number): Promise<void> {
    await this.crew.open(count)
  }

  /** Imports a module here and in every thread. @throws {Fault} those of `Definitions.load`, here or in one of them */
  load(file: string): Promise<string[]> {
    return this.#loading.load(file)
  }

  /** Calls a method on a worker, or on the main thread (0). */
  async call<V extends keyof Calls>(
    thread: number,
    verb: V,
    input: Calls[V]['input'],
  ): Promise<Calls[V]['answer']> {
    // Both ends run this package, so the response matches `ThreadCalls`.
    const answer =
      thread === 0 ? this.#desk.answer(verb, input) : this.resident.station.call(thread, verb, input)
    return (await answer) as Calls[V]['answer']
  }

  /**
   * Spawns a root on the requested or least loaded thread.
   * @throws {Fault} those of `node.spawn`
   */
  spawn(request: RootRequest): Promise<LocalRef> {
    return this.#starts.spawn(request)
  }

  /**
   * Starts a root that the cluster has failed over to this node.
   * @throws {Fault} those of a spawn
   */
  takeOver(order: SpawnOrder): Promise<LocalRef> {
    return this.#starts.takeOver(order)
  }

  /**
   * Moves a root and its descendants to another thread.
   * @throws {Fault} those of `ThreadMoves.move`
   */
  move(path: string, slot: number, deadlineMs: number = moveDeadlineMsDefault): Promise<MoveOutcome> {
    return this.journeys.move(path, slot, { deadlineMs })
  }

  /** Audits the message counters of all threads. */
  books(): Promise<NodeAudit> {
    const books = (thread: number): Promise<Books> => this.call(thread, 'books', null)
    const slotOf = (thread: number): number => this.slotOf(thread)
    return auditOf({ runtime: this.#parts.runtime, crew: this.crew, slotOf, books })
  }

  /** Passivates the eligible entities of these shards on all threads. */
  async lull(shards: readonly number[]): Promise<void> {
    const threads = [0, ...this.crew.members.map(({ id }) => id)]
    // A lost thread has no active entities.
    await Promise.all(threads.map((thread) => this.call(thread, 'lull', shards).catch(() => null)))
  }

  /** Stops an entity between messages and forwards its mailbox to its new node. */
  oust(path: string): void {
    const thread = this.office.homes.get(path)?.thread
    if (thread === 0) this.resident.take('oust', path)
    else if (thread !== undefined) this.resident.station.control(thread, 'oust', path)
  }

  /** Extends the workers' lease, on the main thread's clock; -Infinity revokes it. The main thread enforces its own. */
  mayActUntil(untilMs: number): void {
    this.#lease.extend(untilMs)
  }

  /** Converts watches of local actors into remote watches. Call before `disown` if the process keeps running. */
  handWatchesOn(): void {
    this.resident.handWatchesOn()
    this.office.watches.handedOn()
  }

  /** Kills all roots silently, because other nodes now own them, and replaces the workers. */
  disown(): void {
    this.#lease.extend(-Infinity)
    // Use a new lease, so that old workers cannot resume before they terminate.
    this.#lease = new LeaseWord()
    for (const entry of this.office.homes.entries()) this.office.homes.release(entry)
    this.resident.disown()
    this.office.lastExits.clear()
    this.office.watches.disowned()
    for (const { thread } of this.crew.members) void thread.terminate()
  }

  /** Ends all actors in all threads, and then the threads. */
  async stop(): Promise<void> {
    this.#isStopping = true
    const members = this.crew.members
    const ends = members.map(({ id }) => this.call(id, 'stop', null).catch(() => null))
    await Promise.all(ends)
    await this.#parts.runtime.stop()
    await this.crew.close()
  }

  /**
   * Chooses the thread for a root.
   * @throws {Fault} those of `place`
   */
  placeFor(path: string, request: Pick<RootRequest, 'definition' | 'wish'>): number {
    return this.#starts.placeFor(path, request)
  }

  slotOf(thread: number): number {
    return this.crew.slotOf(thread)
  }

  /** Retires a dedicated thread once it is empty. */
  #emptied(thread: number): void {
    const member = this.crew.member(thread)
    if (member?.kind === 'dedicated' && !member.isLost) this.crew.retire(member)
  }

  #note(thread: number, verb: string, input: unknown): void {
    if (verb !== 'ready') {
      if (verb === 'journal-release') this.#journal?.release(input as Notes['journal-release'])
      else this.office.note(verb, input)
      return
    }
    const { fault } = input as Notes['ready']
    this.crew.ready(thread, fault === null ? undefined : Fault.from(fault))
  }
}
