// Options of an entity type: activation limit, idle timeout and placement.
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { readPlace } from '../thread-placement/place.ts'
import type { Place, PlaceRequest } from '../thread-placement/place.ts'

/** Default activation limit per type: 60 to 170 MB with small states. */
export const residentMaxDefault = 100_000
export const residentMaxMax = 10_000_000
/** Default idle time before passivation. */
export const idleMsDefault = 60_000
/** The minimum limits the sweep rate (four per idle period); the maximum is the Node.js timer limit. */
export const idleMsBounds = { min: 100, max: 2_147_483_647 } as const

/** Options for all entities of a definition. */
export interface EntityOptions {
  /**
   * Maximum active entities across all threads of the node; default 100,000. Up to 10,000,000. The default needs 60 to
   * 170 MB with small states.
   */
  readonly residentMax?: number
  /**
   * Idle time before passivation, in milliseconds; 100 to 2,147,483,647. Without it, that time is 60,000, and a durable
   * entity without resources may passivate sooner: on a busy node right after its first ask, and otherwise once 2,048
   * newer ones are active in its thread, if it was used only in its first second.
   */
  readonly idleMs?: number
  /**
   * Thread placement, evaluated on each activation; default `auto`, by a hash of the path. It cannot be `dedicated`.
   */
  readonly place?: Place
}

/** `EntityOptions` with defaults applied. */
export interface EntityRules {
  readonly residentMax: number
  readonly idleMs: number
  /** `idleMs` is the default, so an entity that was used only once need not stay for it. */
  readonly leavesEarly: boolean
  readonly place: PlaceRequest
}

/** @throws {Fault} `entity-invalid` `place-invalid` */
export function readEntityOptions(name: string, options: EntityOptions): EntityRules {
  const { residentMax = residentMaxDefault, idleMs = idleMsDefault, place, ...others } = options
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) refuse(name, `there is no option "${escapeText(unknown, 60)}"`)
  checkResidentMax(name, residentMax)
  checkRange(name, 'idleMs', idleMs, idleMsBounds)
  if (place === 'dedicated') refuse(name, 'place is "dedicated": each entity would have a thread of its own')
  return { residentMax, idleMs, leavesEarly: options.idleMs === undefined, place: readPlace(place) }
}

/** @throws {Fault} `entity-invalid` */
export function checkResidentMax(name: string, residentMax: number): number {
  checkRange(name, 'residentMax', residentMax, { min: 1, max: residentMaxMax })
  return residentMax
}

function checkRange(
  name: string,
  what: string,
  value: unknown,
  { min, max }: { readonly min: number; readonly max: number },
): void {
  if (Number.isInteger(value) && Number(value) >= min && Number(value) <= max) return
  refuse(name, `${what} is ${escapeText(String(value), 60)}, not a whole number from ${min} to ${max}`)
}

function refuse(name: string, problem: string): never {
  throw new Fault('entity-invalid', `Cannot register entities of "${escapeText(name, 64)}": ${problem}`, {
    hint: 'See docs/operations/entities.md for residentMax, idleMs and place.',
  })
}
