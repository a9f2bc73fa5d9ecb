// Notes the defaults of the running release, so that `troupe check` can see when a later one changes them.
// An entity that has slept since a field was added gets the default of the release that wakes it.
import { atAnotherTime } from '../../platform/clock-use.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { isDictionary } from '../../../runtime/base/predicates.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { readLocalNote, writeLocalNote } from '../../journal/maintenance/local-note.ts'
import { fieldsOf } from '../../../runtime/durable/state/state-fields.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'

const noteName = 'defaults'
/** Enough calls of `state()` to notice a default that depends on chance. */
const samples = 16

/** For each field of `state()`, a digest of its constant parts; null if all of it depends on the key, the time or chance. */
export type Defaults = ReadonlyMap<string, string | null>

/** Stands for a part that differs between the samples. */
const varying = '\0varying'

export function defaultsOf({ spec }: ActorDefinition): Defaults {
  // A copy, since `state()` may return objects that it changes in its next call.
  const sample = (key: string): unknown => copyData(spec.state?.(key))
  try {
    const first = atAnotherTime(() => sample('key')).value
    const states = [first, ...Array.from({ length: samples }, (_, at) => sample(String(at * 7 + 1)))]
    return new Map(
      fieldsOf(first).map((field) => {
        const part = constantPart(states.map((state): unknown => Reflect.get(Object(state) as object, field)))
        return [field, part === varying ? null : payloadDigest(part)]
      }),
    )
  } catch {
    // It needs a key of a certain form.
    return new Map()
  }
}

/** What the samples of one value have in common, at any depth. */
function constantPart(values: readonly unknown[]): unknown {
  const [first] = values
  const digest = payloadDigest(first)
  if (values.every((value) => payloadDigest(value) === digest)) return first
  const containers = values.map(membersOf)
  const common = [...(containers[0]?.keys() ?? [])]
    .toSorted()
    .filter((key) => containers.every((members) => members?.has(key) === true))
    .map((key) => [key, constantPart(containers.map((members) => members?.get(key)))] as const)
    .filter(([, part]) => part !== varying)
  return common.length === 0 ? varying : new Map(common)
}

/** By key or position. The members of a Set are their own keys. */
function membersOf(value: unknown): Map<string, unknown> | undefined {
  if (Array.isArray(value) || isDictionary(value)) return new Map(Object.entries(value))
  if (!(value instanceof Map || value instanceof Set)) return undefined
  return new Map(value.entries().map(([key, member]: [unknown, unknown]) => [payloadDigest(key), member]))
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
