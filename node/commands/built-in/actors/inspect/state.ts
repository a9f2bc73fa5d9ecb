// state: shows an actor's current or historical state.
import { seqBounds } from '../../journal/show.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../../runtime/faults/escape.ts'
import { actorAt } from '../../../framework/dispatch/actor-lookup.ts'
import { journalAccess } from '../../journal/journal-access.ts'
import { count, definition, option, path, text } from '../../../framework/parameters.ts'
import { replayTarget, stateAtRecord } from '../../journal/historical-state.ts'
import { inMain } from '../../../framework/dispatch/routing.ts'
import { defineCommand } from '../../../framework/define.ts'
import { journalSource, rebuildState } from '../../../../../runtime/durable/state/replay.ts'
import type { Cell } from '../../../../../runtime/cell/cell.ts'
import type { Durable } from '../../../../../runtime/durable/durable.ts'
import type { Plain } from '../../../../platform/json/plain.ts'
import type { ThreadContext } from '../../../framework/context.ts'
import type { Command } from '../../../framework/define.ts'

export interface StateInput {
  readonly actor: string
  readonly path: string | undefined
  readonly at: number | undefined
  readonly definition: string | undefined
}

export interface StateResult {
  readonly path: string
  readonly version: number
  /** Omitted for historical state, and for an entity that is not in memory. */
  readonly behaviour?: string
  /** The sequence number of a historical state. */
  readonly seq?: number
  /** Left out if there is none. */
  readonly state?: Plain
}

export const state: Command<StateInput, StateResult> = defineCommand({
  name: 'state',
  summary: "Show an actor's state.",
  details:
    'Large values are truncated and marked $cut; select a part with --path. --at rebuilds a copy of the state from the journal; ' +
    'the actor is not affected and need not be running.',
  risk: 'low',
  role: 'view',
  parameters: {
    actor: path('actor path'),
    path: option(text('property path, such as met.0 or byName.ada')),
    at: option(count('show the state after this sequence number', seqBounds)),
    definition: option(definition("the actor's definition, for --at if it is not running")),
  },
  examples: ['state clicks', 'state hi --path met.0', 'state bank/ada --at 120'],
  runsIn: 'threads',
  where: (input) =>
    input.at === undefined
      ? {
          in: 'home',
          path: input.actor,
          stored: (entity, node) => ({
            path: entity.path,
            version: entity.definition.version,
            ...shownState(node, input, entity.state),
          }),
        }
      : inMain,
  subject: ({ actor, at }) => (at === undefined ? undefined : actor),
  view: async () => (await import('./state.view.ts')).state,
  run(input, { local }) {
    if (input.at !== undefined) return stateAt(local, input, input.at)
    const cell = actorAt(local, input.actor)
    const { definition: of, behaviour } = cell
    const show = (value: unknown): StateResult => ({
      path: cell.path,
      version: of.version,
      behaviour: behaviour.name,
      ...shownState(local, input, value),
    })
    if (cell.participant?.lock !== undefined) return committedState(cell).then(show)
    const shown = show(cell.state)
    return cell.closedGate?.opened().then(() => shown) ?? shown
  },
})

/** A locked entity has the changes of its transaction in memory, and they may be undone. */
async function committedState(cell: Cell): Promise<unknown> {
  const durable = cell.extras.durable as Durable
  const { codec, journal } = durable.durability
  const actor = { definition: cell.definition, id: cell.path, fresh: () => durable.stored.initialState() }
  await cell.closedGate?.opened()
  return (await rebuildState(actor, codec, journalSource(journal, cell.path))).state
}

/** The state after a record. @throws {Fault} `journal-missing` `record-unknown` and those of `pastOf` and of a recovery */
async function stateAt(local: ThreadContext, input: StateInput, at: number): Promise<StateResult> {
  const attempt = `show the state of "${escapeText(input.actor, 120)}" at ${at}`
  const journalAdmin = journalAccess(local, attempt)
  const of = replayTarget(local, input.actor, input.definition, attempt)
  const past = await stateAtRecord(journalAdmin, of, at)
  return {
    path: input.actor,
    version: of.definition.version,
    seq: at,
    ...shownState(local, input, past),
  }
}

function shownState(local: ThreadContext, input: StateInput, value: unknown): Pick<StateResult, 'state'> {
  const shown = local.operator.plain(
    input.path === undefined ? value : partOf(value, input.path, input.actor),
  )
  return shown === undefined ? {} : { state: shown }
}

/** Follows own data properties only: never runs getters or reads the prototype. */
function partOf(whole: unknown, steps: string, actor: string): unknown {
  let part = whole
  for (const step of steps.split('.')) {
    const next = stepInto(part, step)
    if (next === undefined) {
      throw new Fault(
        'state-missing',
        `Cannot show "${escapeText(steps, 120)}" of "${escapeText(actor, 120)}": there is no "${escapeText(step, 60)}"`,
        {
          hint: 'Run "state" without --path to see the properties, and join nested names with dots.',
        },
      )
    }
    part = next.value
  }
  return part
}

function stepInto(part: unknown, step: string): { readonly value: unknown } | undefined {
  if (part instanceof Map) return part.has(step) ? { value: part.get(step) } : undefined
  if (typeof part !== 'object' || part === null) return undefined
  const property = Object.getOwnPropertyDescriptor(part, step)
  return property !== undefined && 'value' in property ? { value: property.value } : undefined
}
