// Reports which nodes a starting node is waiting for.
import { Fault } from '../../../runtime/faults/fault.ts'
import { quorumOf } from '../../../runtime/cluster/raft/raft-state.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import type { AddressBook } from '../discovery/address-book.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { ControlClient } from './control-protocol.ts'
import type { Trust } from '../trust/trust.ts'

const firstReportMs = 3_000
const reportEveryMs = 10_000
const peersListedMax = 16

export interface QuorumWaitDeps {
  readonly name: string
  readonly clock: Clock
  readonly trust: Trust
  readonly book: AddressBook
  readonly control: ControlClient
  /** Voter ids according to the stored log. */
  readonly voters: readonly number[]
  /** Whether this is an untrusted node of a PostgreSQL cluster, which has no voters. */
  readonly usesStore?: boolean
  warn(message: string): void
}

/** Logs the reason while `joining` is pending, and adds it to a `cluster-unreachable` fault. */
export async function reportWhileJoining<T>(joining: Promise<T>, deps: QuorumWaitDeps): Promise<T> {
  const { clock } = deps
  let reason: string | undefined
  let isPending = true
  const report = async (): Promise<void> => {
    const found = await describeWait(deps)
    if (!isPending) return
    reason = found
    if (reason !== undefined) deps.warn(reason)
    alarm = clock.alarm(clock.now() + reportEveryMs, () => void report())
  }
  let alarm: Alarm = clock.alarm(clock.now() + firstReportMs, () => void report())
  try {
    return await joining
  } catch (error) {
    if (!Fault.is(error) || error.code !== 'cluster-unreachable' || reason === undefined) throw error
    throw new Fault('cluster-unreachable', `${error.message}. ${reason}`, {
      hint:
        deps.usesStore === true
          ? 'Start a trusted node, check its database, and pass it as a seed if its address has changed.'
          : 'Start the other nodes, or pass a running node as a seed. If most voters are lost for good, run "troupe cluster recover".',
      cause: error.cause,
    })
  } finally {
    isPending = false
    alarm.cancel()
  }
}

async function describeWait(deps: QuorumWaitDeps): Promise<string | undefined> {
  const { name, trust, book, voters } = deps
  if (deps.usesStore === true)
    return trust.credentials.isExpired
      ? 'The certificate has expired; waiting for a trusted node to renew it'
      : 'Waiting for a trusted node with access to the store'
  const self = voterIdOf(trust.identity.peer)
  const nameOf = (id: number): string => {
    const entry = book.entries.find(({ peer }) => voterIdOf(peer) === id)
    if (entry === undefined) return id === self ? name : `voter ${id}`
    return entry.name === '' ? entry.peer : entry.name
  }
  const list = (ids: readonly number[]): string => ids.map(nameOf).toSorted().join(', ')
  if (trust.credentials.isExpired)
    return `The certificate has expired; waiting for a voter to renew it (${list(voters) || 'none is known'})`
  // The voters may have changed since this node stopped, so other known peers count as well.
  const known = new Set([...voters, ...book.entries.map(({ peer }) => voterIdOf(peer))])
  const others = [...known].filter((id) => id !== self).slice(0, peersListedMax)
  const reached = await Promise.all(others.map((id) => isReachable(deps, id)))
  const missing = others.filter((_, index) => reached[index] !== true)
  const unreachable = missing.length === 0 ? '' : `; cannot reach ${list(missing)}`
  if (voters.length === 0)
    return `Waiting for a running cluster, because this node has no council log${unreachable}`
  if (missing.length === 0) return undefined
  const remedy =
    book.entries.length === 0 ? '; peers.json is missing or damaged, so pass a running node with --seed' : ''
  return `Waiting for a quorum, ${quorumOf(voters)} of the last known voters (${list(voters)})${unreachable}${remedy}`
}

async function isReachable({ book, control }: QuorumWaitDeps, voterId: number): Promise<boolean> {
  const entry = book.entries.find(({ peer }) => voterIdOf(peer) === voterId)
  if (entry === undefined) return false
  try {
    const stream = await control.dial(entry)
    stream.close()
    return true
  } catch {
    return false
  }
}
