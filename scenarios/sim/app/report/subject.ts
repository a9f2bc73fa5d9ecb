// Establishes what a failed assertion is about: the entities and fields from which the test has read its value.
//
// An assertion usually follows its requests, so the last reads are tried first. An equal value
// anywhere else may be a coincidence, and makes no subject certain.
import { keyOf, typeOf } from './causes/suspicion.ts'
import { shapeOf } from './fields.ts'
import type { Comparison } from './assertion.ts'
import type { Handled, Recording } from './recording.ts'

/** These could come from any field, so the assertion must name the field too. */
export const commonValues: ReadonlySet<string> = new Set(['0', '1', '2', 'true', 'false', 'null', "''"])

export interface Subject {
  readonly entities: ReadonlySet<string>
  /** As `shapeOf` writes them. Empty if they are unknown. */
  readonly fields: ReadonlySet<string>
  /** Whether the last reads account for the assertion's value. If not, it may be about something else, such as a service. */
  readonly isCertain: boolean
  /** The requests that have read it. */
  readonly reads: readonly Handled[]
}

/** The reads that account for a value, and the fields that they have taken it from. */
interface Match {
  readonly reads: readonly Handled[]
  readonly fields: readonly string[]
}

/** @param named the actors that the failure names by their path, or by their key in its message or in what it has found */
export function subjectOf(recording: Recording, comparison: Comparison, named: readonly string[]): Subject {
  const reads = readsOf(recording)
  const isInCheck = recording.failure?.part === 'check'
  const lastType = typeOf(reads.at(-1)?.to ?? '')
  const ofLastType = reads.slice(reads.findLastIndex(({ to }) => typeOf(to) !== lastType) + 1)
  const lastSent = reads.reduce((most, { sent }) => Math.max(most, sent?.order ?? 0), 0)
  const last = reads.filter(({ order }) => order > lastSent)
  const isNamed = ({ to }: Handled): boolean => named.includes(to)
  const subject = ({ reads: own, fields }: Match, isCertain: boolean): Subject => ({
    entities: new Set(own.map(({ to }) => to)),
    fields: new Set(fields.length > 0 ? fields : namedFieldsOf(own, comparison)),
    isCertain,
    reads: own,
  })
  const isRead = (value: string): boolean => ofLastType.some(({ replyValues }) => replyValues.has(value))
  // An assertion about many entities has the values of the others too.
  const ofNamed = { ...comparison, all: new Set(comparison.all.values().filter((value) => !isRead(value))) }
  const candidates = [
    [ofLastType.filter(isNamed), ofNamed],
    [last, comparison],
    [ofLastType, comparison],
  ] as const
  for (const [some, compared] of candidates) {
    const match = byContent(some, compared) ?? byMissingValues(some, comparison, recording)
    // The workload's requests run side by side, so its last request need not be that of the assertion.
    if (match !== undefined) return subject(match, isInCheck)
  }
  const namedReads = reads.filter(isNamed)
  if (namedReads.length === 0 && named.length > 0)
    return { entities: new Set(named), fields: new Set(), isCertain: false, reads: [] }
  const earlier = namedReads.length > 0 ? namedReads : reads
  const guessed = namedReads.length > 0 || !isInCheck ? namedReads : ofLastType
  const match = byContent(earlier, comparison)
  return subject(match ?? { reads: guessed, fields: [] }, false)
}

/** The entities of other types from which the test may have read the value that it expects. */
export function counterpartsOf(
  recording: Recording,
  comparison: Comparison,
  { entities }: Subject,
): Set<string> {
  const types = new Set(Array.from(entities, typeOf))
  const expected = { ...comparison, found: comparison.missing, all: comparison.missing }
  const others = readsOf(recording).filter(({ to }) => !types.has(typeOf(to)))
  const matches = [...Map.groupBy(others, ({ to }) => typeOf(to)).values()].flatMap(
    (reads) => byContent(reads, expected)?.reads ?? [],
  )
  return new Set(matches.map(({ to }) => to))
}

/** The requests of the check, also through commands, or else those of the workload. */
export function readsOf({ handled, failure, end }: Recording): Handled[] {
  return handled.filter(({ sent, outcome, atMs }) => {
    if (sent === undefined || outcome !== 'returned') return false
    if (failure?.part === 'workload') return sent.isFromTest || sent.command !== undefined
    return sent.isFromCheck || (sent.command !== undefined && atMs >= end.atMs)
  })
}

export function isOfSubject({ entities, fields }: Subject, path: string, field: string): boolean {
  return entities.has(path) && (fields.size === 0 || fields.has(shapeOf(field)))
}

/** A number can be both one field's value and another's total or length. The assertion's words then decide. */
function byContent(reads: readonly Handled[], comparison: Comparison): Match | undefined {
  const matches = [byValues, byTotal].flatMap((find) => find(reads, comparison) ?? [])
  // A reply that has computed the value has no field.
  const isPlausible = ({ fields }: Match): boolean =>
    fields.length === 0 || fields.some((field) => isNamedField(field, comparison))
  return matches.find(isPlausible) ?? matches[0]
}

/** The replies have the values that differ, and every other text that the assertion has found. */
function byValues(reads: readonly Handled[], comparison: Comparison): Match | undefined {
  const { found, all } = comparison
  const holds = (read: Handled, value: string): boolean => {
    const fields = read.replyValues.get(value)
    if (fields === undefined || !commonValues.has(value)) return fields !== undefined
    return read.replyValues.size === 1 || fields.some((field) => isNamedField(field, comparison))
  }
  const isOwn = (value: string): boolean =>
    reads.some((read) => read.replyValues.has(value) || value === `'${keyOf(read.to)}'`)
  const own = reads.filter((read) => found.values().some((value) => holds(read, value)))
  if (own.length === 0 || !all.values().every((value) => !value.startsWith("'") || isOwn(value)))
    return undefined
  const fields = [...found].flatMap((value) =>
    preferNamed(
      // An entity's own key only says which entity is wrong.
      own.flatMap(({ to, replyValues }) =>
        value === `'${keyOf(to)}'` ? [] : (replyValues.get(value) ?? []),
      ),
      comparison,
    ),
  )
  return { reads: own, fields }
}

/** The assertion has found the sum of a field, or the number of items in a list. */
function byTotal(reads: readonly Handled[], comparison: Comparison): Match | undefined {
  const [total, other] = comparison.found
  if (total === undefined || other !== undefined) return undefined
  const latest = [...new Map(reads.map((read) => [read.to, read])).values()]
  const fields = [...Map.groupBy(latest.flatMap(entriesOf), ({ field }) => shapeOf(field))]
    .filter(([shape, entries]) => {
      if (commonValues.has(total) && !isNamedField(shape, comparison)) return false
      const sum = entries.reduce((sofar, { value }) => sofar + Number(value), 0)
      return sum === Number(total) || (/\[]|\*/.test(shape) && entries.length === Number(total))
    })
    .map(([shape]) => shape)
  return fields.length === 0 ? undefined : { reads: latest, fields: preferNamed(fields, comparison) }
}

/** A list only lacks items. It is the list that has the other items, or else an empty list that holds such items at times. */
function byMissingValues(
  reads: readonly Handled[],
  comparison: Comparison,
  { handled }: Recording,
): Match | undefined {
  const { found, missing, all } = comparison
  if (found.size > 0 || missing.size === 0 || reads.length === 0) return undefined
  if (all.size > 0) return byValues(reads, { ...comparison, found: all })
  const types = new Set(reads.map(({ to }) => typeOf(to)))
  const filled = new Set(reads.flatMap(entriesOf).map(({ field }) => shapeOf(field)))
  const fields = handled
    .filter(({ to }) => types.has(typeOf(to)))
    .flatMap(({ changes }) => changes.filter(({ after = '' }) => missing.has(after)))
    .map(({ field }) => shapeOf(field))
    .filter((shape) => !filled.has(shape))
  return fields.length === 0 ? undefined : { reads, fields: preferNamed(fields, comparison) }
}

function entriesOf({ replyValues }: Handled): { readonly field: string; readonly value: string }[] {
  return [...replyValues].flatMap(([value, fields]) => fields.map((field) => ({ field, value })))
}

/** The fields that were read and that the assertion names, other than the entity's own key. */
function namedFieldsOf(reads: readonly Handled[], { words }: Comparison): string[] {
  return reads
    .flatMap((read) => entriesOf(read).filter(({ value }) => value !== `'${keyOf(read.to)}'`))
    .map(({ field }) => shapeOf(field))
    .filter((shape) => words.has(shape.split(/\W/, 1).join('')))
}

/** Of several fields that fit, those that the assertion names. */
function preferNamed(fields: readonly string[], { words }: Comparison): string[] {
  const fitOf = (field: string): number => field.split(/\W+/).filter((part) => words.has(part)).length
  const shapes = [...new Set(fields.map(shapeOf))]
  const best = Math.max(...shapes.map(fitOf))
  return shapes.filter((shape) => fitOf(shape) === best)
}

function isNamedField(field: string, { words }: Comparison): boolean {
  return field.split(/\W+/).some((part) => words.has(part))
}
