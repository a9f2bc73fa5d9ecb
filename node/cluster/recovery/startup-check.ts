// Checks a starting node's council log, so that a restored folder neither starts a second cluster nor votes.
import { Fault } from '../../../runtime/faults/fault.ts'
import { mayFound } from '../trust/founding.ts'
import { RaftLog } from '../../../runtime/cluster/raft/raft-log.ts'
import { readCouncil } from '../../../runtime/cluster/council/council-store.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ControlClient } from './control-protocol.ts'
import type { CouncilStorage } from '../../../runtime/cluster/council/council.ts'
import type { DialTarget } from '../../../runtime/contracts/transport.ts'
import type { Trust } from '../trust/trust.ts'

/** Seeds and known peers that a sole voter asks for their log position before it starts. */
export const startupProbesMax = 16

/** Lower bounds on a node's council log. */
export interface LogPosition {
  readonly committed: number
  readonly lastTerm: number
  /** The journal position that the asking node last reported, if the responding node has joined. */
  readonly journalPosition?: number | undefined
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
  readonly name: string
  /** The journal's position at startup; undefined without a journal, and after a restore of the whole cluster. */
  readonly journalPosition?: number | undefined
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
  const isOutdated = leadsAlone
    ? await isAnyPeerAhead(deps, { committed: lastIndex, lastTerm: stored.term })
    : voters.includes(self) && (await isRolledBack(deps, lastIndex))
  if (isOutdated) {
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

/**
 * A log that is behind is normal. Together with a journal that is shorter than this node has reported, it shows an old
 * copy of the folders, which may lack entries that the node acknowledged. The first response decides.
 */
async function isRolledBack(deps: StartupCheckDeps, lastIndex: number): Promise<boolean> {
  const { control, seeds, knownPeers, trust, name, journalPosition = 1 } = deps
  if (journalPosition === 1) return false
  const targets = [...seeds, ...knownPeers].filter(({ peer }) => peer !== trust.identity.peer)
  const ask = async (target: DialTarget): Promise<boolean> => {
    const other = (await control.json(target, { type: 'log-position', node: name })) as LogPosition
    return other.committed > lastIndex && (other.journalPosition ?? 0) > journalPosition
  }
  return await Promise.any(targets.slice(0, startupProbesMax).map(ask)).catch(() => false)
}
