// why: diagnoses an actor or a node.
import { detached, down, queued, unready } from '../../../../../runtime/cell/cell-flags.ts'
import { escapeText } from '../../../../../runtime/faults/escape.ts'
import { invariant } from '../../../../../runtime/base/invariant.ts'
import { actorUnknown } from '../../../framework/dispatch/actor-lookup.ts'
import { eventView } from '../../../framework/format/event-view.ts'
import { deadLetterView, withThreadId } from '../../../framework/format/dead-letter-view.ts'
import { path } from '../../../framework/parameters.ts'
import { placedAt } from '../../../framework/dispatch/location.ts'
import { stackHead } from '../../../../../runtime/faults/stack-head.ts'
import { whyNode } from './why-node.ts'
import { defineCommand } from '../../../framework/define.ts'
import { passivatedView } from '../../../framework/dispatch/stored-entity.ts'
import { isAbnormal } from '../../../../../runtime/protocol/exit.ts'
import type { ShownActor, StoredEntity } from '../../../framework/dispatch/stored-entity.ts'
import type { Cell } from '../../../../../runtime/cell/cell.ts'
import type { Exit } from '../../../../../runtime/protocol/exit.ts'
import type { Fault, FaultRecord } from '../../../../../runtime/faults/fault.ts'
import type { Backoff, RestartType, Strategy } from '../../../../../runtime/definitions/supervision.ts'
import type { EventView } from '../../../framework/format/event-view.ts'
import type { DeadLetterView } from '../../../framework/format/dead-letter-view.ts'
import type { ThreadContext } from '../../../framework/context.ts'
import type { ThreadResult, Placed } from '../../../framework/dispatch/location.ts'
import type { WhyNode } from './why-node.ts'
import type { Command } from '../../../framework/define.ts'

export interface WhyInput {
  readonly actor: string
}

export interface LastFault extends FaultRecord {
  /** The first lines of the stack, the innermost first. */
  readonly stack: readonly string[]
}

/** Supervision settings and restart budget usage. */
export interface SupervisionView {
  /** The supervising actor's path; the node's name for a root. */
  readonly supervisor: string
  readonly strategy: Strategy
  readonly intensity: number
  readonly periodMs: number
  readonly budget: 'shared' | 'each'
  /** Restarts within the period that ends now, and how many more it allows. */
  readonly spent: number
  readonly left: number
  readonly restart: RestartType
  readonly backoff: Backoff | null
  /** The last attempt under the backoff, from 1; 0 if there was none. */
  readonly attempt: number
}

export interface Why extends ShownActor, Placed {
  /** Null until it terminates. */
  readonly exit: Exit | null
  readonly fault: LastFault | null
  /** Null once it has ended. */
  readonly care: SupervisionView | null
  /** What it waits for, and which of its children are not running; absent if there is nothing to report. */
  readonly problems?: readonly string[]
  /** Its last events, the oldest first. */
  readonly events: readonly EventView[]
  /** Its last dead letters, the oldest first. */
  readonly letters: readonly DeadLetterView[]
}

const eventsMax = 20
const lettersMax = 10
const childrenMax = 10

/** Of an actor, or of a node of the cluster. */
export type Diagnosis = Why | WhyNode

export const why: Command<WhyInput, Diagnosis> = defineCommand({
  name: 'why',
  summary: 'Diagnose an actor: show its current activity, last failure, restarts, events and dead letters.',
  details:
    'Also works for a stopped actor that is still in the event log. Given a node name that is not an actor path, ' +
    "explains the council's decisions about that node.",
  risk: 'low',
  role: 'view',
  parameters: { actor: path('actor path') },
  examples: ['why clicks', 'why b'],
  runsIn: 'threads',
  where: ({ actor }) => ({
    in: 'home',
    path: actor,
    reportsBlocked: true,
    placed: ({ data, ...location }) => (isOfNode(data) ? data : whyFrom({ data, ...location })),
    former: (parts) =>
      latest(parts.flatMap(({ data, ...location }) => (isOfNode(data) ? [] : { data, ...location }))),
    stored: (entity, _node, former) => whyStored(entity, former && !isOfNode(former) ? former : undefined),
    otherwise: (node) => whyNode(node, actor),
  }),
  view: async () => (await import('./why.view.ts')).why,
  run({ actor }, { local }) {
    const cell = local.runtime.cellAt(actor) ?? local.operator.former(local.runtime, actor)
    if (cell === undefined || actor === '' || (cell.flags & detached) !== 0) throw actorUnknown(local, actor)
    const { events, deadLetters } = local.runtime.host
    const { path: of } = cell
    const view = local.operator.describe(cell)
    const isGone = view.status === 'ended'
    const rare = cell.extrasIfAny
    const problems = isGone ? [] : problemsOf(cell)
    return {
      ...view,
      ...(problems.length > 0 && { problems }),
      exit: isGone ? (rare?.exit ?? { cause: 'stopped' }) : null,
      fault: rare?.lastFault === undefined ? null : faultOf(rare.lastFault),
      care: isGone ? null : supervisionView(local, cell),
      events: events
        .recent()
        .filter(({ subject }) => subject.path === of)
        .slice(-eventsMax)
        .map((event) => eventView(local, event)),
      letters: deadLetters
        .list()
        .filter(({ envelope }) => envelope.to.path === of)
        .slice(-lettersMax)
        .map((letter) => deadLetterView(local, letter)),
    }
  },
})

/** Keeps what the last activation has left in the event log. One that has failed is shown as such. */
function whyStored(entity: StoredEntity, former: Why | undefined): Why {
  const { exit = null, fault = null, events = [], letters = [] } = former ?? {}
  if (former !== undefined && exit !== null && isAbnormal(exit)) return former
  return { ...passivatedView(entity), exit: null, care: null, fault, events, letters }
}

export function isOfNode(account: Diagnosis): account is WhyNode {
  return 'about' in account
}

/** Tags a diagnosis with its thread. */
export function whyFrom({ data, ...location }: ThreadResult<Why>): Why {
  return {
    ...placedAt(data, location),
    letters: data.letters.map((letter) => withThreadId(letter, location)),
  }
}

/** Picks the diagnosis with the newest event when several threads have a record of a stopped actor. */
export function latest(parts: readonly ThreadResult<Why>[]): Why {
  const [last] = parts.toSorted((a, b) => (lastAt(a.data) < lastAt(b.data) ? 1 : -1))
  invariant(last !== undefined, 'Expected a diagnosis from at least one thread')
  return whyFrom(last)
}

function lastAt({ events }: Why): string {
  return events.at(-1)?.at ?? ''
}

function problemsOf(cell: Cell): string[] {
  if ((cell.flags & queued) !== 0) return [waitText(cell)]
  const waiting = cell.children().filter(({ flags }) => (flags & (down | unready)) !== 0)
  const givenUp = cell.host.givenUp.list().filter((actor) => actor.path.startsWith(`${cell.path}/`))
  return [
    ...waiting.slice(0, childrenMax).map(waitText),
    ...(waiting.length > childrenMax ? [`${waiting.length - childrenMax} more children wait`] : []),
    ...givenUp.map((actor) => `${actor.path} was given up: ${actor.message}`),
  ]
}

function waitText(cell: Cell): string {
  if ((cell.flags & queued) !== 0) return `${cell.path} waits for an earlier sibling to start`
  if ((cell.flags & down) === 0) return `${cell.path} has not started completely`
  const { lastFault } = cell.extras
  return `${cell.path} is down${lastFault === undefined ? '' : `: ${lastFault.message}`}`
}

function faultOf(fault: Fault): LastFault {
  return { ...fault.toJSON(), stack: stackHead(fault.cause ?? fault).map((line) => escapeText(line, 300)) }
}

function supervisionView(local: ThreadContext, cell: Cell): SupervisionView | null {
  const outlook = local.operator.supervisionStatus(cell)
  if (outlook === undefined) return null
  const { supervision, child, spent, left, attempt } = outlook
  const above = cell.parent?.path ?? ''
  return {
    supervisor: above === '' ? local.name : above,
    strategy: supervision.strategy,
    intensity: supervision.intensity,
    periodMs: supervision.periodMs,
    budget: supervision.budget,
    spent,
    left,
    restart: child.restart,
    backoff: child.backoff ?? null,
    attempt,
  }
}
