// Judges the fields that a release adds to the entities of one type: is one a rename, and has its default changed?
import { defaultsOf } from './noted-defaults.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Defaults } from './noted-defaults.ts'
import type { Problem, TypeFindings } from './findings.ts'
import type { Replay } from '../../../runtime/durable/state/replay.ts'

/** Fields that `state()` lacks, of which the entities are counted. A state with more is a dictionary. */
const unlistedFieldsMost = 20

interface Holders {
  readonly example: string
  readonly added: string
  count: number
  /** Whether the previous `state()` had the field. A node that started without entities has noted nothing. */
  wasListed: boolean | undefined
}

export class FieldChanges {
  readonly #definition: ActorDefinition
  readonly #defaults: Defaults
  /** The entities that gain a field without an upgrade. */
  #gainers = 0
  /** Those of them that have a field which `state()` lacks. */
  readonly #unlisted = new Map<string, Holders>()

  constructor(definition: ActorDefinition) {
    this.#definition = definition
    this.#defaults = defaultsOf(definition)
  }

  /** @param previous the defaults of the release that has last run, if it has noted them */
  *take(id: string, replay: Replay, initial: unknown, previous: Defaults | undefined): Generator<Problem> {
    const { state, conversion, addedFields, lacksFields } = replay
    for (const field of addedFields) {
      const before = previous?.get(field) ?? null
      if (before !== null && before !== this.#defaults.get(field) && this.#defaults.has(field))
        yield {
          level: 'failure',
          claim: `still lack "${field}", whose default this release changes (run "troupe migrate" with the running release first)`,
        }
    }
    // A state that starts as an empty object is a dictionary.
    if (!isPlainObject(initial) || !isPlainObject(state) || Object.keys(initial).length === 0) return
    // Events rebuild a field, unless they were deleted.
    const gained = this.#definition.keepsState || lacksFields ? addedFields : []
    // An upgrade is the author's word on the new shape.
    const [added] = conversion === 'upgraded' ? [] : gained
    if (added !== undefined) this.#gainers++
    for (const field of Object.keys(state)) {
      if (Object.hasOwn(initial, field)) continue
      const holders = this.#unlisted.get(field)
      if (added === undefined || (holders === undefined && this.#unlisted.size >= unlistedFieldsMost))
        yield { level: 'warning', claim: unlistedClaim(field) }
      else if (holders !== undefined) {
        holders.count++
        holders.wasListed ??= previous?.has(field)
      } else this.#unlisted.set(field, { example: id, added, count: 1, wasListed: previous?.has(field) })
    }
  }

  /** Call after the last entity. A field that the previous `state()` had was renamed, and any other is optional. */
  addRenames(found: TypeFindings): void {
    for (const [field, { example, added, count, wasListed }] of this.#unlisted) {
      const isRenamed = wasListed ?? (count === this.#gainers && !this.#isAssigned(field))
      const claim = `${unlistedClaim(field)}, and would start "${added}" at its default (raise version, and give an upgrade)`
      found.add(
        example,
        isRenamed ? { level: 'failure', claim } : { level: 'warning', claim: unlistedClaim(field) },
        count,
      )
    }
  }

  /** Whether a handler of this release still sets the field. */
  #isAssigned(field: string): boolean {
    const assignment = new RegExp(`\\bstate\\.${RegExp.escape(field)}\\s*(\\?\\?|\\|\\|)?=(?!=)`)
    return Object.values(Object(this.#definition.spec.on) as object).some((handler) =>
      assignment.test(String(handler)),
    )
  }
}

function unlistedClaim(field: string): string {
  return `have the field "${escapeText(field, 64)}", which state() lacks`
}
