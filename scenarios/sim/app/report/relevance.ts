// Decides whether a possible cause lies on the recorded path to the subject of a failure.
import { keyOf, typeOf } from './causes/suspicion.ts'
import { trailOf } from './changes/items.ts'
import { shapeOf, stepOf } from './fields.ts'
import { carries, isId, mentions } from './focus.ts'
import { counterpartsOf, isOfSubject } from './subject.ts'
import type { Suspicion } from './causes/suspicion.ts'
import type { Change } from './fields.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recorded, Recording, Sent } from './recording.ts'

/** The least weight of a cause that is unusual in a correct app, and of one that is suspicious in the subject itself. */
const weights = { unusual: 2, suspicious: 1 }

/** `unknown` means that the failure does not show whether the cause concerns it. */
export type Relevance = 'named' | 'subject' | 'upstream' | 'unknown' | 'none'

/** @returns a function whose `alike` are the causes of the same kind and line, which may add up to a difference */
export function relevanceIn(
  recording: Recording,
  focus: Focus,
): (one: Suspicion, alike: readonly Suspicion[]) => Relevance {
  const { subject } = focus
  const types = upstreamTypes(recording, focus)
  const upstream = new Set([...linkedActors(recording, focus)].filter((path) => types.has(typeOf(path))))
  const unrelated = unrelatedHandlers(recording, focus)
  const counterparts = counterpartsOf(recording, focus, subject)
  const trailEnds = new Set<Recorded>(
    [...focus.missing].filter(isId).flatMap((id) => trailOf(id, recording.handled).slice(-1)),
  )
  return (one, alike) => {
    const { actors, evidence, text, weight } = one
    const isNamed = mentions(focus, text) || evidence.some((each) => isMessage(each) && carries(focus, each))
    const isInSubject = actors.some((path) => subject.entities.has(path))
    const isOutside = evidence.some(isOutsideCall)
    // A comparison of two entities may have the wrong value on its expected side.
    if (weight >= weights.unusual && !isInSubject && actors.some((path) => counterparts.has(path)))
      return 'upstream'
    if (subject.isCertain) {
      // A lost message with the failure's id may have been needed by another handler.
      const message = one.wrongChange ?? (isNamed ? undefined : evidence.findLast(isMessage))
      if (message !== undefined && unrelated.has(handlerOf(message))) return 'none'
      if (!actors.some((path) => types.has(typeOf(path)))) return 'none'
    }
    if (weight < weights.unusual) {
      if (isInSubject && weight >= weights.suspicious) return isNamed ? 'named' : 'subject'
      if (accountsForDifference(one, alike, focus)) return 'named'
      // A missing id has got no further than this.
      if (weight >= weights.suspicious && evidence.some((each) => trailEnds.has(each))) return 'named'
      if (!subject.isCertain && isNamed) return 'named'
      if (!subject.isCertain)
        return focus.actors.size === 0 && weight >= weights.suspicious ? 'unknown' : 'none'
      // Work that has failed or still waits explains that its id is missing, or that its own run is not as expected.
      const isAbsence = !isOutside && !evidence.some((each) => 'changes' in each && each.changes.length > 0)
      const isOfRun = evidence.some((each) => 'steps' in each && subject.entities.has(each.path))
      const isMissing = actors.some((path) => focus.missing.has(`'${keyOf(path)}'`))
      return isAbsence && (isOfRun || isMissing) ? 'named' : 'none'
    }
    if (isNamed) return 'named'
    if (isInSubject) return 'subject'
    if (actors.some((path) => upstream.has(path))) return 'upstream'
    if (subject.isCertain) return 'none'
    return subject.reads.length === 0 || isOutside || actors.some((path) => focus.actors.has(path))
      ? 'unknown'
      : 'none'
  }
}

/** Whether its changes of the subject are what the assertion has found too much or too little. */
function accountsForDifference(one: Suspicion, alike: readonly Suspicion[], focus: Focus): boolean {
  const { subject, found, missing, excess } = focus
  const changesOf = ({ evidence }: Suspicion): Change[] =>
    evidence.flatMap((each) =>
      'changes' in each ? each.changes.filter(({ field }) => isOfSubject(subject, each.to, field)) : [],
    )
  const own = changesOf(one)
  if (own.length === 0) return false
  const isDifference = (changes: readonly Change[]): boolean =>
    Map.groupBy(changes, ({ field }) => shapeOf(field))
      .values()
      .some((some) => Math.abs(some.reduce((sum, each) => sum + stepOf(each), 0)) === Math.abs(excess ?? NaN))
  const hasLeftValue = ({ before = '', after }: Change): boolean =>
    after === undefined ? missing.has(before) : found.has(after) && Number.isNaN(Number(after))
  return own.some(hasLeftValue) || isDifference(own) || isDifference(alike.flatMap(changesOf))
}

/** The actors that have the subject's key or one of the failure's ids, and all that have sent to them or to the subject. */
function linkedActors({ handled }: Recording, focus: Focus): Set<string> {
  const keys = new Set(Array.from(focus.subject.entities, (path) => `'${keyOf(path)}'`))
  const linked = new Set(focus.subject.entities)
  for (const one of handled)
    if (
      carries(focus, one) ||
      keys.has(`'${keyOf(one.to)}'`) ||
      one.payload.values().some((v) => keys.has(v))
    )
      linked.add(one.to)
  return withSources(linked, flowsOf(handled))
}

/** The types whose messages or replies reach the subject's type. A run may have ended before it got there. */
function upstreamTypes({ handled, runs }: Recording, { subject }: Focus): Set<string> {
  const flows = flowsOf(handled).map(([from, to]) => [typeOf(from), typeOf(to)] as const)
  const types = withSources(new Set(Array.from(subject.entities, typeOf)), flows)
  return types.union(new Set(runs.map(({ path }) => typeOf(path))))
}

function flowsOf(handled: readonly Handled[]): (readonly [from: string, to: string])[] {
  return handled.flatMap(({ sent, to, from = sent?.from, replyValues }) => {
    if (from === undefined || sent?.isFromTest === true) return []
    return replyValues.size === 0 ? [[from, to] as const] : [[from, to] as const, [to, from] as const]
  })
}

function withSources(ends: ReadonlySet<string>, flows: ReturnType<typeof flowsOf>): Set<string> {
  const sources = Map.groupBy(flows, ([, to]) => to)
  const all = new Set(ends)
  for (const one of all) for (const [from] of sources.get(one) ?? []) all.add(from)
  return all
}

/** The handlers of the subject's type that change only other fields, and send nothing. */
function unrelatedHandlers({ handled, sent }: Recording, { subject }: Focus): Set<string> {
  if (subject.fields.size === 0) return new Set()
  const types = new Set(Array.from(subject.entities, typeOf))
  const senders = new Set(sent.map(({ parent }) => parent))
  const own = handled.filter(({ to, changes }) => types.has(typeOf(to)) && changes.length > 0)
  const related = own.filter(
    (one) => senders.has(one) || one.changes.some(({ field }) => subject.fields.has(shapeOf(field))),
  )
  const conversions = own.filter(({ versions }) => versions !== undefined)
  return new Set(own.map(handlerOf)).difference(new Set([...related, ...conversions].map(handlerOf)))
}

function handlerOf({ to, name }: Sent | Handled): string {
  return `${typeOf(to)} ${name}`
}

function isMessage(one: Recorded): one is Sent | Handled {
  return 'payload' in one
}

function isOutsideCall(one: Recorded): boolean {
  return 'kind' in one && one.kind === 'call'
}
