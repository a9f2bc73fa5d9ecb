// Decides whether a starting node may lead alone, so that a restored folder does not start a second cluster.
import { Fault } from '../../../runtime/fault.ts'
import { mayFound } from '../../trust/founding.ts'
import { RaftLog } from '../../../runtime/cluster/raft/raft-log.ts'
import { readCouncil } from '../../../runtime/cluster/council/council-store.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ControlClient } from './control-protocol.ts'
import type { CouncilStorage } from '../../../runtime/cluster/council/council.ts'
import type { DialTarget } from '../../../runtime/contracts/transport.ts'
import type { Trust } from '../../trust/trust.ts'

/** Seeds and known peers that a sole voter asks for their log position before it starts. */
export const startupProbesMax = 16

/** Lower bounds on a node's council log. */
export interface LogPosition {
  readonly committed: number
  readonly lastTerm: number
}

export interface StartupPlan {
  /** Whether this node bootstraps the cluster or is its only voter. */
  readonly leadsAlone: boolean
  /** Voter ids according to the stored log. */
  readonly voters: readonly number[]
  readonly position: LogPosition
}

export interface StartupCheckDeps {
  readonly clock: Clock
  readonly trust: Trust
  readonly storage: CouncilStorage
  readonly control: ControlClient
  readonly seeds: readonly DialTarget[]
  readonly knownPeers: readonly DialTarget[]
  warn(message: string): void
}

const withoutLog: StartupPlan = { leadsAlone: false, voters: [], position: { committed: 0, lastTerm: 0 } }

/** @throws {Fault} `council-damaged` `disk-failed` */
export async function planStartup(deps: StartupCheckDeps): Promise<StartupPlan> {
  const { trust, storage, knownPeers, clock } = deps
  const self = voterIdOf(trust.identity.peer)
  const stored = await readCouncil(storage, self)
  if (stored === undefined) {
    const isFounder = trust.kind === 'initial' && trust.authority !== undefined && knownPeers.length === 0
    const isPermitted = isFounder && (await mayFound(trust.folder, storage.disk))
    return { ...withoutLog, leadsAlone: isPermitted && !(await isAnyPeerAhead(deps, withoutLog.position)) }
  }
  const { voters, lastIndex, lastTerm, snapshot } = new RaftLog(stored)
  const leadsAlone = voters.length === 1 && voters[0] === self
  // Nothing is committed and no leader is elected without a sole voter, unless its folder is an outdated copy.
  if (leadsAlone && (await isAnyPeerAhead(deps, { committed: lastIndex, lastTerm: stored.term }))) {
    const aside = `${storage.folder}.outdated-${clock.wall()}`
    await storage.disk.rename(storage.folder, aside)
    deps.warn(`The council log is older than the cluster's and was moved to ${aside}`)
    return withoutLog
  }
  return { leadsAlone, voters, position: { committed: snapshot?.index ?? 0, lastTerm } }
}

async function isAnyPeerAhead(
  { control, seeds, knownPeers }: StartupCheckDeps,
  own: LogPosition,
): Promise<boolean> {
  const isAhead = async (target: DialTarget): Promise<boolean> => {
    try {
      const { committed, lastTerm } = (await control.json(target, { type: 'log-position' })) as LogPosition
      return committed > own.committed || lastTerm > own.lastTerm
    } catch (error) {
      if (Fault.is(error)) return false
      throw error
    }
  }
  const results = await Promise.all([...seeds, ...knownPeers].slice(0, startupProbesMax).map(isAhead))
  return results.includes(true)
}
