// Finds what the entities of one node still have to do, and what they cannot do, without waking them.
import { historyEvents, isActive } from '../../../node/features/workflows/history/history.ts'
import { journalSource, rebuildState } from '../../../runtime/durable/state/replay.ts'
import type { Node } from '../../../node/node.ts'
import type { History } from '../../../node/features/workflows/history/history.ts'
import type { WakeTime } from '../../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

/** A run with a step in progress has a timer that is due within this time. A retry this near is also waited for. */
const nearMs = 60_000
/** Small, because a skip polls, and the first of a node's own entries usually decides. */
const wakesPerPage = 8

export interface Problem {
  /** The path of an actor, or the name of an entity type. */
  readonly subject: string
  readonly text: string
}

export interface NodeWork {
  /** An entity with a due timer, an undelivered reliable message or a step in progress. */
  readonly busy?: string
  /** If none is busy: the first timer. */
  readonly next?: WakeTime | undefined
}

export function isWorkflow({ spec }: ActorDefinition): boolean {
  return (spec.events as unknown) === historyEvents
}

/** @param isIgnored picks the entities that would be busy for ever; default: those with stuck work */
export async function workOf(
  node: Node,
  isIgnored = (path: string): boolean =>
    node.entityManager.stuck.itemsOf(path).some(({ needsDecision }) => needsDecision !== true),
): Promise<NodeWork> {
  const nowMs = node.runtime.host.clock.wall()
  let next: WakeTime | undefined
  for await (const wake of ownWakes(node)) {
    if (isIgnored(wake.id)) continue
    next ??= wake
    if (wake.wakeMs > nowMs + nearMs) break
    if (wake.wakeMs <= nowMs || (await hasStepInProgress(node, wake.id, nowMs))) return { busy: wake.id }
  }
  return { next }
}

/** Includes the runs that a bug has paused. A run may wait for a decision in a correct app too. */
export function stuckWorkOf(node: Node): Problem[] {
  const items = node.entityManager.stuck.entries().filter(([, { needsDecision }]) => needsDecision !== true)
  return Array.from(items, ([subject, { kind, name, fault }]) => ({
    subject,
    text: `${subject} ${kind === 'run' ? 'is paused' : `has the stuck ${kind} "${name}"`}: ${fault.message}${fault.line === undefined ? '' : ` (${fault.line})`}`,
  }))
}

/** Stuck work, and entities that cannot be indexed. */
export async function problemsOf(node: Node): Promise<Problem[]> {
  const stuck = stuckWorkOf(node)
  const unindexed = (await node.queries.backlogs())
    .filter(({ failed, isUnusable }) => failed > 0 || isUnusable === true)
    .map(({ type, problem }) => ({ subject: type, text: `an entity of ${type} is not indexed: ${problem}` }))
  return [...stuck, ...unindexed]
}

/** @param allowed paths and types */
export function unexpected(problems: readonly Problem[], allowed: readonly string[] = []): string[] {
  return problems
    .filter(({ subject }) => !allowed.some((one) => `${subject}/`.startsWith(`${one}/`)))
    .map(({ text }) => text)
}

/** Reports the mistakes in transactions that a node only logs. */
export function watchTransactions(node: Node, report: (problem: string) => void): void {
  node.runtime.host.events.follow(({ kind, subject, detail }) => {
    if (kind !== 'log') return
    const { message, details } = detail as { message: string; details?: { code?: unknown } }
    if (details?.code === 'transaction-invalid') report(`${subject.path}: ${message}`)
  })
}

/** In order of time. The journal also has the entries of mirrors and of stopped roots. */
async function* ownWakes({ runtime, cluster, entityManager }: Node): AsyncGenerator<WakeTime> {
  const isOwnEntity = (id: string): boolean =>
    entityManager.register.find(id) !== undefined && cluster?.facts.shardOf(id)?.owner === cluster?.member
  let page: readonly WakeTime[] = []
  do {
    page = (await runtime.host.durability?.journal.wakes(Infinity, wakesPerPage, page.at(-1))) ?? []
    yield* page.filter(({ id }) => runtime.cellAt(id) !== undefined || isOwnEntity(id))
  } while (page.length === wakesPerPage)
}

async function hasStepInProgress(
  { entityManager, runtime }: Node,
  id: string,
  nowMs: number,
): Promise<boolean> {
  const definition = entityManager.register.find(id)?.definition
  const { durability } = runtime.host
  if (definition === undefined || durability === undefined || !isWorkflow(definition)) return false
  const of = { definition, id, fresh: () => definition.spec.state?.('') }
  const run = (runtime.cellAt(id)?.state ??
    (await rebuildState(of, durability.codec, journalSource(durability.journal, id))).state) as History
  return (
    isActive(run) &&
    run.steps
      .values()
      .some(({ status, child, attempts, dueMs = Infinity }) =>
        status === 'running'
          ? child === undefined
          : status === 'waiting' && attempts > 0 && dueMs < nowMs + nearMs,
      )
  )
}
