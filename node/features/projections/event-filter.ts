// Filters journal events by actor, tag and definition.
import { Fault } from '../../../runtime/faults/fault.ts'
import { recordTagsMax } from '../../../runtime/contracts/journal.ts'
import { pathBytesMax } from '../../../runtime/contracts/path.ts'
import { actorGlob } from '../../journal/actor-glob.ts'
import { describeValue } from './describe-value.ts'
import { checkpointPrefix } from '../../journal/checkpoint-prefix.ts'
import { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { OldEvent } from '../../../runtime/definitions/actor.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'

/** Path characters and `*`. */
const globCharacters = /^[\w.:@+=,~%$*/-]+$/

/** The fields of a definition that filters use. */
export interface FilterDefinition {
  readonly name: string
  readonly spec?: {
    readonly events?: unknown
    readonly eventVersions?: unknown
    upcast?(event: OldEvent): UpcastEvent | undefined
  }
}

/** The result of upcasting an event. */
export interface UpcastEvent {
  readonly name: string
  readonly payload?: unknown
}

/** All given conditions must match. */
export interface EventFilter {
  /** `node` reads this node's journal; `cluster` reads all events, in order per actor. Default: `cluster` in an embedded cluster, and otherwise `node`. */
  readonly scope?: 'node' | 'cluster' | undefined
  /** A path such as `bank/ada`; `*` matches within a segment, `**` any number of segments. */
  readonly actor?: string | undefined
  /** 1 to 16 tags, of which at least one must match. */
  readonly tags?: readonly string[] | undefined
  /** Selects this definition's entities by path prefix, and applies its `upcast` to old events. */
  readonly definition?: FilterDefinition | undefined
  /** For a `definition` without events: gives each saved state as the event `$state`, in the definition's shape. */
  readonly states?: boolean | undefined
}

export interface CompiledFilter {
  /** Passed to the journal, which filters by tag. */
  readonly tags: readonly string[] | undefined
  /** The definition whose states are followed. */
  readonly statesOf?: ActorDefinition | undefined
  /** Set if the reader seems to expect events of a definition that has none. */
  readonly withoutEvents?: Fault | undefined
  matches(record: Pick<JournalRecord, 'id' | 'kind'>): boolean
}

/** @throws {Fault} `filter-invalid` */
export function compileFilter(
  {
    actor,
    tags,
    definition,
    states = false,
    scope = 'node',
    on = {},
  }: EventFilter & { readonly on?: object },
  attempt: string,
): CompiledFilter {
  if (scope !== 'node' && scope !== 'cluster')
    throw refused(attempt, `the scope is ${describeValue(scope)}, not node or cluster`)
  checkTags(tags, attempt)
  const fits = [
    ...(actor === undefined ? [] : [actorGlob(checkedGlob(actor, attempt))]),
    ...(definition === undefined ? [] : [actorGlob(`${checkedName(definition, attempt)}/**`)]),
  ]
  const saved = definition instanceof ActorDefinition && definition.keepsState ? definition : undefined
  if (states && saved === undefined)
    throw refused(attempt, 'states needs a definition that saves its state instead of events')
  // A reader may also be after the deletions and reverts of such entities, or the events of their children.
  const hasOtherUse = '$forgotten' in on || '$reverted' in on || (actor?.split('/').length ?? 0) > 2
  const lacksEvents = saved !== undefined && !states && ('$state' in on || !hasOtherUse)
  return {
    withoutEvents: lacksEvents
      ? new Fault('filter-invalid', `Cannot ${attempt}: "${saved.name}" saves its state and has no events`, {
          hint: 'Set states: true to get each saved state as the event $state.',
        })
      : undefined,
    statesOf: states ? saved : undefined,
    tags: tags === undefined ? undefined : [...tags],
    matches: ({ id, kind }) =>
      kind !== 'snapshot' && !id.startsWith(checkpointPrefix) && fits.every((fit) => fit(id)),
  }
}

function checkedGlob(glob: unknown, attempt: string): string {
  const isGood = typeof glob === 'string' && glob.length <= pathBytesMax && globCharacters.test(glob)
  if (isGood) return glob
  throw refused(attempt, `the actor is ${describeValue(glob)}, not a path or glob`)
}

function checkedName(definition: FilterDefinition, attempt: string): string {
  const { name } = Object(definition) as { name?: unknown }
  if (typeof name === 'string' && name !== '') return name
  throw refused(attempt, 'the definition has no name')
}

function checkTags(tags: unknown, attempt: string): void {
  if (tags === undefined) return
  const isList = Array.isArray(tags) && tags.length > 0 && tags.length <= recordTagsMax
  if (!isList) throw refused(attempt, `the tags are not a list of 1 to ${recordTagsMax} strings`)
  for (const tag of tags as unknown[])
    if (typeof tag !== 'string' || tag === '')
      throw refused(attempt, `the tag ${describeValue(tag)} is not a non-empty string`)
}

function refused(attempt: string, problem: string): Fault {
  return new Fault('filter-invalid', `Cannot ${attempt}: ${problem}`, {
    hint: "Filter by an actor such as 'bank/*', by tags such as ['money'], or by a definition.",
  })
}
