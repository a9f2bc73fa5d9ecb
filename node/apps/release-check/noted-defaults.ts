// Notes the defaults of the running release, so that `troupe check` can see when a later one changes them.
// An entity that has slept since a field was added gets the default of the release that wakes it.
import { atAnotherTime } from '../../platform/clock-use.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { readLocalNote, writeLocalNote } from '../../journal/maintenance/local-note.ts'
import { fieldsOf } from '../../../runtime/durable/state/state-fields.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'

const noteName = 'defaults'
/** Enough calls of `state()` to notice a default that depends on chance. */
const samples = 16

/** For each field of `state()`, a digest of its value; null if that depends on the key, the time or chance. */
export type Defaults = ReadonlyMap<string, string | null>

export function defaultsOf({ spec }: ActorDefinition): Defaults {
  const digests = (key: string): Map<string, string> => {
    const state = spec.state?.(key)
    return new Map(
      fieldsOf(state).map((field) => [field, payloadDigest(Reflect.get(state as object, field))]),
    )
  }
  try {
    const others = Array.from({ length: samples }, (_, at) => digests(String(at * 7 + 1)))
    return new Map(
      Array.from(atAnotherTime(() => digests('key')).value, ([field, digest]) => [
        field,
        others.every((other) => other.get(field) === digest) ? digest : null,
      ]),
    )
  } catch {
    // It needs a key of a certain form.
    return new Map()
  }
}

/** By entity type, for the release that has last run on this journal. */
export async function readNotedDefaults(durability: Durability): Promise<ReadonlyMap<string, Defaults>> {
  const note = await readLocalNote(durability, noteName)
  return note instanceof Map ? (note as Map<string, Defaults>) : new Map()
}

/** A type without entities is left out, since all that this release creates have its fields. */
export async function noteDefaults(
  durability: Durability,
  types: readonly ActorDefinition[],
  nowMs: number,
): Promise<void> {
  const noted = await readNotedDefaults(durability)
  const next = new Map(noted)
  for (const definition of types) {
    const prefix = `${definition.name}/`
    const [first] = definition.isDurable ? await durability.journal.heads(prefix, 1) : []
    if (first?.id.startsWith(prefix) === true) next.set(definition.name, defaultsOf(definition))
  }
  if (payloadDigest(next) !== payloadDigest(noted)) await writeLocalNote(durability, noteName, next, nowMs)
}
