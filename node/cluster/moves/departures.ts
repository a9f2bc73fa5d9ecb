// Handles move and dry-run requests on the source node.
import { Courses } from './course.ts'
import { Fault } from '../../../runtime/fault.ts'
import { hosting } from '../../../actors/cluster/placement/hosting.ts'
import { Outbound } from './outbound.ts'
import { Pace } from './pace.ts'
import { refusedTrip } from './refused-trip.ts'
import type { Course, Stand } from './course.ts'
import type { ClusterFacts } from '../../../actors/cluster/state/cluster-facts.ts'
import type { ClusterParts } from '../cluster-parts.ts'
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { Freight } from './freight.ts'
import type { HomeEntry } from '../../threads/homes.ts'
import type { Member } from '../../../actors/cluster/state/member.ts'
import type { MoveRequest } from './move-words.ts'
import type { OutboundParts } from './outbound.ts'
import type { Survey } from '../../threads/survey.ts'

/** The result of a move. */
export interface Moved {
  readonly path: string
  /** Names of nodes. */
  readonly from: string
  readonly to: string
  /** Actors in the subtree; 0 if it was already on the target. */
  readonly actors: number
  readonly bytes: number
  /** How long message processing was paused. */
  readonly pausedMs: number
  /** The fault that left the root on the target's main thread instead of its worker, or null. */
  readonly stranded: FaultRecord | null
}

/** The result of a dry run. */
export interface MovePlan extends Omit<Moved, 'pausedMs' | 'stranded'> {
  /** Queued and stashed messages that would move. */
  readonly messages: number
  /** Pause estimated from the size. */
  readonly pauseMs: number
  /** Why it cannot move; null if it can. */
  readonly whyNot: FaultRecord | null
  /** Why the definition versions would prevent moving back, or null. */
  readonly oneWay: FaultRecord | null
}

export interface DepartureParts extends OutboundParts, Pick<ClusterParts, 'usage'> {
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  freight(): Freight | undefined
  /** Resolves once the root reaches its final thread on the target, or with the fault that prevented it. */
  landed(member: number, top: string): Promise<FaultRecord | null>
  /** Asks a member whether it could downgrade to these definitions. */
  oneWay(member: number, definitions: readonly string[]): Promise<FaultRecord | null>
}

export class Departures {
  readonly #parts: DepartureParts
  readonly #outbound: Outbound
  readonly #pace: Pace
  readonly #courses = new Courses()

  constructor(parts: DepartureParts) {
    this.#parts = parts
    this.#outbound = new Outbound(parts)
    this.#pace = new Pace(parts)
  }

  /** @param by the requesting member @throws {Fault} those of `NodeMoves.move` */
  async move(request: MoveRequest, by: number): Promise<Moved> {
    const { order, path, isPaced } = request
    const course = this.#courses.begin(by, order, path)
    const move = (): Promise<Moved> => this.#move(request, course)
    try {
      return await (isPaced ? this.#pace.run(move) : move())
    } finally {
      this.#courses.end(by, order)
    }
  }

  /** @throws {Fault} `actor-unknown` `node-unknown` */
  async plan({ path, node, isWeighed }: MoveRequest): Promise<MovePlan> {
    const entry = this.#parts.fleet.journeys.movable(path)
    const target = this.#targetOf(path, node)
    const survey = await this.#survey(entry, isWeighed)
    const { actors, messages, bytes, definitions } = survey
    const whyNot = this.#flawOf(entry, target, survey)?.toJSON() ?? null
    const isNewer = definitions.some((one) => hosting(target.hosts, one) === 'newer')
    const oneWay = whyNot === null && isNewer ? await this.#parts.oneWay(target.number, definitions) : null
    const weight = { actors, messages, bytes, pauseMs: pauseMsOf(bytes) }
    return { path, from: this.#own?.name ?? '', to: target.name, ...weight, whyNot, oneWay }
  }

  /** Cancels a move unless it has committed or finished. */
  recall(by: number, order: number): void {
    this.#courses.get(by, order)?.recall()
  }

  /** Returns a move's progress, or undefined if it has finished. */
  look(by: number, order: number): Stand | undefined {
    return this.#courses.get(by, order)?.stand
  }

  async #move({ path, node, thread, deadlineMs }: MoveRequest, course: Course): Promise<Moved> {
    const { fleet, clock, landed } = this.#parts
    const entry = fleet.journeys.movable(path)
    const target = this.#targetOf(path, node)
    const own = this.#own
    const ends = { path, from: own?.name ?? '', to: target.name }
    if (target.number === own?.number) {
      const startMs = clock.now()
      const { actors } = thread === null ? { actors: 0 } : await fleet.move(path, thread, deadlineMs)
      const pausedMs = actors === 0 ? 0 : clock.now() - startMs
      return { ...ends, actors, bytes: 0, pausedMs, stranded: null }
    }
    const survey = await this.#survey(entry, false)
    const flaw = this.#flawOf(entry, target, survey)
    if (flaw !== undefined) throw flaw
    const trip = { entry, target: target.number, thread, deadlineMs, survey, course }
    const travelled = await this.#outbound.send(trip)
    return { ...ends, ...travelled, stranded: await landed(target.number, path) }
  }

  #survey(entry: HomeEntry, isWeighed: boolean): Promise<Survey> {
    return this.#parts.fleet.call(entry.thread, 'survey', { path: entry.top, isWeighed })
  }

  #flawOf(entry: HomeEntry, target: Member, survey: Survey): Fault | undefined {
    const hasFreight = this.#parts.freight() !== undefined
    const { top: path, isEntity } = entry
    const { definitions: loaded } = this.#parts
    return refusedTrip({ path, isEntity, own: this.#own, target, survey, loaded, hasFreight })
  }

  get #own(): Member | undefined {
    return this.#parts.facts().member(this.#parts.member())
  }

  /** @throws {Fault} `node-unknown` */
  #targetOf(path: string, name: string): Member {
    const facts = this.#parts.facts()
    const found = facts.memberByName(name)
    if (found !== undefined) return found
    const names = [...facts.members()].map((member) => member.name)
    throw new Fault('node-unknown', `Cannot move "${path}" to "${name}": no node is called that`, {
      hint: `Use one of: ${names.slice(0, 10).join(', ')}.`,
    })
  }
}

/** Fixed cost and throughput for estimating the pause. */
const pauseMsMin = 2
const bytesPerMs = 100_000

function pauseMsOf(bytes: number): number {
  return Math.round(pauseMsMin + bytes / bytesPerMs)
}
