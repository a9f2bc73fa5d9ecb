// Drains a node for shutdown or maintenance by moving its actors to other nodes under live traffic.
import { emptying } from '../../../actors/cluster/placement/emptying.ts'
import { entityNameIn } from '../../../actors/cluster/state/entity-setting.ts'
import { Fault } from '../../../runtime/fault.ts'
import { isOpen } from '../../../actors/cluster/state/member.ts'
import { pause } from '../../../runtime/pause.ts'
import type { Clock } from '../../../runtime/clock.ts'
import type { ClusterFacts } from '../../../actors/cluster/state/cluster-facts.ts'
import type { EmptyingOptions } from '../../../actors/cluster/placement/emptying.ts'
import type { MoveAllOptions, MoveEnd, Moves, MoveTarget } from './moves.ts'
import type { OnLoss } from '../../../actors/cluster/state/home.ts'
import type { PeerTalk } from '../peer-talk.ts'

/** Drain timeout at shutdown. Remaining roots follow their node-loss policy. */
export const evacuationMsMax = 4_000
/** How long to wait without reachable peers or a lease; long enough for a reconnect or an election. */
export const evacuationStuckMsMax = 500

/** Attempts for rejected moves: a root may have just arrived, or its target may be shutting down too. */
export const evacuationTriesMax = 3
const retryMs = 50

/** Minimum time to stay after the last move, for senders with stale routes. */
const lingerMs = 100
/** Poll interval for the lease, shard handoffs and pending replies. */
const lookEveryMs = 10

/** The subset of `Cluster` that draining needs. */
export interface Evacuating {
  readonly facts: ClusterFacts
  readonly member: number
  readonly mayAct: boolean
  readonly moves: Pick<Moves, 'moveAll' | 'nameless'>
  drain(number: number): Promise<void>
  talk(member: number): Pick<PeerTalk, 'line'> | undefined
}

interface Bounds {
  readonly owes: () => boolean
  readonly signal: AbortSignal
}

/**
 * Moves a node's roots to other nodes concurrently. If a target lacks a descendant's definition, retries on a node
 * that has it.
 * @param options selects the roots; default all named roots
 * @returns results in completion order; `definition-unhosted` for a root that no node can host
 */
export async function* evacuate(
  { facts, moves }: Pick<Evacuating, 'facts' | 'moves'>,
  from: number,
  options: MoveAllOptions & EmptyingOptions = {},
): AsyncGenerator<MoveEnd, void, undefined> {
  const needs = new Map<string, readonly string[]>()
  let leaving = emptying(facts, from, options)
  while (leaving.length > 0) {
    const targets = new Map<string, string>()
    for (const { top, definition, to } of leaving) {
      if (to === undefined)
        yield { path: top, fault: nowhere(top, [definition, ...(needs.get(top) ?? [])].join(' and ')) }
      else targets.set(top, to)
    }
    const refused = new Set<string>()
    const target = (path: string): MoveTarget => ({ node: targets.get(path) ?? '' })
    for await (const end of moves.moveAll(targets.keys(), target, options)) {
      const known = needs.get(end.path) ?? []
      const missing = missingIn(end.fault)
      // Terminates because each retry adds a required definition.
      if (missing === undefined || known.includes(missing)) yield end
      else {
        needs.set(end.path, [...known, missing])
        refused.add(end.path)
      }
    }
    leaving = emptying(facts, from, { ...options, needs }).filter(({ top }) => refused.has(top))
  }
}

/** The missing definition that caused a rejection, if any. */
function missingIn(fault: Fault | undefined): string | undefined {
  const { definition } = Object(fault?.details) as { readonly definition?: unknown }
  return fault?.code === 'definition-unhosted' && typeof definition === 'string' ? definition : undefined
}

/**
 * Drains this node before shutdown: moves roots with their state (except `wait` and `stop` roots), hands off shards
 * and waits for pending replies. Never throws. Returns within the timeout, or immediately if there is no target.
 * @param owes whether replies still have to pass through this node
 */
export async function evacuateOwn(own: Evacuating, clock: Clock, owes: () => boolean): Promise<void> {
  if (own.member === 0 || !isInTouch(own)) return
  const enough = new AbortController()
  const { signal } = enough
  const all = bringAway(own, clock, { owes, signal }).catch(() => undefined)
  // In-flight moves may be waiting for a response that never arrives.
  await Promise.race([all, tooLong(own, clock, signal)])
  enough.abort()
}

async function bringAway(own: Evacuating, clock: Clock, { owes, signal }: Bounds): Promise<void> {
  const until = async (isSo: () => boolean): Promise<void> => {
    while (!isSo() && !signal.aborted) await pause(clock, lookEveryMs)
  }
  // Even a passivated entity may receive a message at any time.
  const hasEntities = [...own.facts.settings()].some(([key]) => entityNameIn(key) !== undefined)
  if (!hasEntities && emptying(own.facts, own.member, await leavingWith(own)).length === 0) return
  // The leader may have just left; actors cannot run until a new one grants a lease.
  await until(() => own.mayAct)
  // Blocks new placements and starts the shard handoff.
  await own.drain(own.member)
  for (let tries = 1; tries <= evacuationTriesMax && !signal.aborted; tries++) {
    const ends = evacuate(own, own.member, { ...(await leavingWith(own)), signal, isUrgent: true })
    let isAgain = false
    for await (const { fault } of ends)
      isAgain ||= fault !== undefined && fault.code !== 'definition-unhosted'
    if (!isAgain) break
    await pause(clock, retryMs)
  }
  await until(() => own.facts.shards().every(({ from }) => from !== own.member))
  await pause(clock, lingerMs)
  await until(() => !owes())
}

/** Resolves when the drain times out or no target remains. */
async function tooLong(own: Evacuating, clock: Clock, signal: AbortSignal): Promise<void> {
  const untilMs = clock.now() + evacuationMsMax
  let ableMs = clock.now()
  while (!signal.aborted && clock.now() < untilMs && clock.now() - ableMs < evacuationStuckMsMax) {
    await pause(clock, lookEveryMs)
    if (heirs(own).length === 0) return
    if (own.mayAct && isInTouch(own)) ableMs = clock.now()
  }
}

/** Selects the roots that fail over rather than wait or stop. */
async function leavingWith({ moves, member }: Evacuating): Promise<EmptyingOptions> {
  return { isWanted: isBrought, nameless: (await moves.nameless(member)).filter(isBrought) }
}

function isBrought({ onLoss }: { readonly onLoss: OnLoss }): boolean {
  return onLoss === 'rehome' || onLoss === 'follow'
}

function isInTouch(own: Evacuating): boolean {
  return heirs(own).some(({ number }) => own.talk(number)?.line.isAttached === true)
}

/** Other members that accept roots. */
function heirs({ facts, member }: Evacuating): { readonly number: number }[] {
  return [...facts.members()].filter((one) => one.number !== member && isOpen(one))
}

function nowhere(top: string, definition: string): Fault {
  return new Fault(
    'definition-unhosted',
    `Cannot move "${top}": no other node is up that hosts ${definition}`,
    {
      hint: 'Load the same version on another node, or a newer one with an upgrade.',
      details: { definition },
    },
  )
}
