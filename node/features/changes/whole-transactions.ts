// Repeats a read of some types until it has seen every transaction whole. A read passes if all of this holds:
//
// 1. No thread of any member has appended a part of a transaction to these types meanwhile, is still writing one,
//    or has restarted.
// 2. Each entity that was read as prepared belongs to a transaction that is still undecided, so none is half applied.
// 3. The council still lists the same members.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { decisionsOf } from '../../../runtime/durable/transaction/decisions.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { mayRetry } from '../../../runtime/protocol/outage.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { definePeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { DecisionsAnswer, DecisionsRequest } from '../../../runtime/durable/transaction/decisions.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { WalkDeps } from './entity-walk.ts'
import type { PeerCall } from '../../cluster/peer-calls/peer-call.ts'

/** A hold lasts for twice the last read, within these bounds. A slower read gets none. */
const leaseMs = { least: 250, most: 1_000 }
const retryMsMost = 100
/** A decision that has waited for another reader's hold passes this reader's. The next hold then waits for it. */
const holdsInRowMost = 3

export const decisionsCall: PeerCall<DecisionsRequest, DecisionsAnswer[]> = definePeerCall('decisions', {
  callers: 'trusted',
})

export interface WholeDeps extends WalkDeps {
  coordinator(): ThreadCoordinator | undefined
}

/** Reads what has changed. @returns the transaction of each prepared entity that it knows, by path */
export type WholeRead = () => Promise<ReadonlyMap<string, string>>

type Attempt =
  | { readonly kind: 'whole'; readonly counts: string }
  | { readonly kind: 'moved'; readonly tookMs: number; readonly restMs: number }
  | { readonly kind: 'blocked'; readonly reason: string }

/** The answers of this node's threads. Workers are asked only once one of them has locked an entity of the types. */
export function ownDecisions(
  { host, ...deps }: WholeDeps,
  request: DecisionsRequest,
): Promise<DecisionsAnswer[]> {
  const own = decisionsOf(host)
  const coordinator = request.types.some((type) => own.typesOfWorkers.has(type))
    ? deps.coordinator()
    : undefined
  const workers =
    coordinator?.workerPool.serving.map(({ id }) => coordinator.call(id, 'decisions', request)) ?? []
  return Promise.all([own.answer(request), ...workers])
}

/** Whether no transaction has changed the types since `readWhole` returned these counts. */
export async function isUnchanged(
  deps: WholeDeps,
  types: readonly string[],
  counts: string,
): Promise<boolean> {
  const asked = membersOf(deps)
  try {
    const [answers] = await Promise.all([
      ask(deps, asked, { types }),
      deps.cluster()?.councilClient.council.read(),
    ])
    return countsOf(answers) === counts && membersOf(deps).join() === asked.join()
  } catch (error) {
    if (Fault.is(error) && mayRetry(error)) return false
    throw error
  }
}

/** @returns the counts at which the read was whole @throws {Fault} `query-timeout`, and those of `read` that are no outage */
export async function readWhole(
  deps: WholeDeps,
  types: readonly string[],
  read: WholeRead,
  timeoutMs: number,
): Promise<string> {
  const { clock, random } = deps.host
  const untilMs = clock.now() + timeoutMs
  let hold: DecisionsRequest['hold']
  let [hasRested, holdsInRow] = [false, 0]
  for (let failures = 0; ; failures++) {
    const attempt = await attemptRead(deps, types, read, hold)
    if (attempt.kind === 'whole') return attempt.counts
    if (clock.now() >= untilMs) {
      const reason = attempt.kind === 'blocked' ? attempt.reason : 'transactions kept changing them'
      throw new Fault('query-timeout', `Cannot read ${types.join(', ')} within ${timeoutMs} ms: ${reason}`, {
        hint: 'Retry. If it lasts, run "troupe doctor". With staleMs, a query accepts a sum with half a transaction.',
      })
    }
    // A hold follows a read at once, so that little is left to read under it.
    const needsHold = holdsInRow < holdsInRowMost && attempt.kind === 'moved' && attempt.tookMs < leaseMs.most
    hold =
      needsHold && (holdsInRow > 0 || hasRested || attempt.restMs === 0)
        ? {
            id: randomId(random),
            leaseMs: Math.min(leaseMs.most, Math.max(leaseMs.least, 2 * attempt.tookMs)),
          }
        : undefined
    holdsInRow = hold === undefined ? 0 : holdsInRow + 1
    hasRested = needsHold && hold === undefined
    const restMs =
      hasRested && attempt.kind === 'moved' ? attempt.restMs : Math.min(2 ** failures, retryMsMost)
    if (hold === undefined) await pause(clock, restMs)
  }
}

async function attemptRead(
  deps: WholeDeps,
  types: readonly string[],
  read: WholeRead,
  hold: DecisionsRequest['hold'],
): Promise<Attempt> {
  const [cluster, { clock }] = [deps.cluster(), deps.host]
  const [asked, startMs] = [membersOf(deps), clock.now()]
  const askAll = (request: DecisionsRequest): Promise<DecisionsAnswer[]> => ask(deps, asked, request)
  const release = { types, ...(hold && { release: hold.id }) }
  try {
    if (hold !== undefined) await askAll({ types, hold })
    const before = await askAll({ types })
    const prepared = await read()
    const after = await askAll(release)
    const undecided = new Set(after.flatMap((answer) => answer.undecided))
    const [inDoubt] = prepared.entries().find(([, id]) => !undecided.has(id)) ?? []
    const hasMoved = countsOf(before) !== countsOf(after) || after.some(({ isWriting }) => isWriting)
    if (hasMoved || (inDoubt !== undefined && before.some(({ isApplying }) => isApplying)))
      return {
        kind: 'moved',
        tookMs: clock.now() - startMs,
        restMs: Math.max(...after.map(({ restMs }) => restMs)),
      }
    if (inDoubt !== undefined)
      return { kind: 'blocked', reason: `"${inDoubt}" is waiting for the outcome of a transaction` }
    await cluster?.councilClient.council.read()
    return membersOf(deps).join() === asked.join()
      ? { kind: 'whole', counts: countsOf(after) }
      : { kind: 'blocked', reason: 'the members are changing' }
  } catch (error) {
    if (hold !== undefined) void askAll(release).catch(() => undefined)
    if (!Fault.is(error) || !mayRetry(error)) throw error
    return { kind: 'blocked', reason: error.message }
  }
}

function membersOf(deps: WholeDeps): number[] {
  const cluster = deps.cluster()
  return cluster ? [...cluster.facts.members()].filter(isTrusted).map(({ number }) => number) : [0]
}

async function ask(
  deps: WholeDeps,
  members: readonly number[],
  request: DecisionsRequest,
): Promise<DecisionsAnswer[]> {
  const cluster = deps.cluster()
  const answers = members.map((member) =>
    cluster === undefined ? ownDecisions(deps, request) : cluster.calls.ask(member, decisionsCall, request),
  )
  return (await Promise.all(answers)).flat()
}

function countsOf(answers: readonly DecisionsAnswer[]): string {
  return answers.map(({ counts }) => counts).join(';')
}
