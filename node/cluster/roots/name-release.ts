// Lets a spawn wait for the name of a root that has just ended.
//
// Watchers learn of a root's end before the council has released its name. A spawn that finds the name taken therefore
// asks the name's node whether the root has ended, and if so waits until the release has been applied here.
import { pause } from '../../../runtime/time/pause.ts'
import { within } from '../../../runtime/time/timeout.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { definePeerCall } from '../peer-calls/peer-call.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'

/** A root counts as running if its node does not respond within this time. */
const queryTimeoutMs = 1_000
const releaseTimeoutMs = 10_000
const pollIntervalMs = 5

interface EndQuery {
  readonly path: string
  readonly claim: number
}

export interface NameReleaseDeps {
  readonly clock: Clock
  facts(): ClusterFacts
  readonly calls: PeerCalls
}

export const rootEndedCall: PeerCall<EndQuery, boolean> = definePeerCall('root-ended', {
  callers: 'any',
  parse: parseQuery,
})

/** Resolves with true once an ended root's name is free, and with false if the root runs. @throws {Fault} `council-unreachable` */
export async function awaitRelease(deps: NameReleaseDeps, path: string): Promise<boolean> {
  const { clock, facts } = deps
  const home = facts().home(path)
  if (home === undefined || !(await hasEnded(deps, home.member, { path, claim: home.since }))) return false
  const untilMs = clock.now() + releaseTimeoutMs
  while (facts().home(path)?.since === home.since) {
    if (clock.now() >= untilMs) throw unreleased(path)
    await pause(clock, pollIntervalMs)
  }
  return true
}

async function hasEnded(deps: NameReleaseDeps, member: number, query: EndQuery): Promise<boolean> {
  if (member === 0) return false
  const answer = deps.calls.ask(member, rootEndedCall, query).catch(() => false)
  return (await within(deps.clock, { ms: queryTimeoutMs }, answer)) === true
}

function parseQuery(input: unknown): EndQuery | undefined {
  const { path, claim } = Object(input) as Record<string, unknown>
  return typeof path === 'string' && typeof claim === 'number' ? { path, claim } : undefined
}

function unreleased(path: string): Fault {
  return new Fault(
    'council-unreachable',
    `Cannot spawn "${path}": its predecessor has ended, but the name was not released within ${releaseTimeoutMs} ms`,
    { hint: 'Check the quorum with "nodes", and retry.', outcome: 'known' },
  )
}
