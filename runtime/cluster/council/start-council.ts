// Loads the stored state and starts a council instance.
import { CouncilStore } from './council-store.ts'
import { encodeVoters, newEntry } from '../raft/entry.ts'
import { Raft } from '../raft/raft.ts'
import { RaftLog } from '../raft/raft-log.ts'
import { Replica } from './replica.ts'
import { RunningCouncil } from './running-council.ts'
import type { Council, CouncilOptions, CouncilTiming } from './council.ts'
import type { CouncilDeps } from './running-council.ts'
import type { Stored } from './log-frame.ts'

/** Milliseconds. */
export const heartbeatMsDefault = 100
export const electionMinMsDefault = 400
export const electionMaxMsDefault = 700

const defaultTiming: CouncilTiming = {
  heartbeatMs: heartbeatMsDefault,
  electionMinMs: electionMinMsDefault,
  electionMaxMs: electionMaxMsDefault,
}

/**
 * Starts the council on this node. A founder or sole voter becomes leader shortly afterwards.
 * @throws {Fault} `council-damaged` the storage is corrupt · `disk-failed`
 */
export async function startCouncil(options: CouncilOptions): Promise<Council> {
  const council = new RunningCouncil(await openCouncil(options))
  council.wake()
  return council
}

/** Builds a council's components without starting it. */
export async function openCouncil(options: CouncilOptions): Promise<CouncilDeps> {
  const { self, storage, clock } = options
  const empty = options.found === true ? bootstrapState(self) : { term: 0, vote: 0, entries: [] }
  const fresh: Stored = { self, lives: 1, snapshot: undefined, base: { index: 0, term: 0 }, ...empty }
  const opened = storage && (await CouncilStore.open(storage, self, empty))
  const stored = opened?.stored ?? fresh
  const log = new RaftLog(stored)
  const replica = new Replica(options.machine)
  if (log.snapshot !== undefined) replica.restore(log.snapshot)
  const raft = new Raft({
    self,
    term: stored.term,
    vote: stored.vote,
    log,
    canVote: storage !== undefined,
    timing: { ...defaultTiming, ...options.timing },
    random: options.random,
    contacts: options.contacts ?? (() => []),
    now: clock.now(),
  })
  return { options, raft, replica, store: opened?.store, incarnation: stored.lives }
}

/** The bootstrap entry, with the founder as sole voter. */
function bootstrapState(self: number): Pick<Stored, 'term' | 'vote' | 'entries'> {
  const voters = { kind: 'voters', member: 0, counter: 0, settled: 0, data: encodeVoters([self]) } as const
  return { term: 1, vote: self, entries: [newEntry(1, 1, voters)] }
}
