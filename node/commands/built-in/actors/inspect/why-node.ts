// `why` for a node: membership status, suspicion and past departures.
import { departureView } from '../../cluster/departure-view.ts'
import { explain } from '../../../../../runtime/cluster/failure/explain.ts'
import type { DepartureView } from '../../cluster/departure-view.ts'
import type { MemberStatus } from '../../../../../runtime/cluster/state/member.ts'
import type { CommandNode } from '../../../framework/context.ts'
import type { Suspicion } from '../../../../../runtime/cluster/failure/suspicion.ts'

export interface WhyNode {
  /** Distinguishes this from an actor's diagnosis. */
  readonly about: 'node'
  readonly node: string
  /** Its number and status as a member; null while it is none. */
  readonly number: number | null
  readonly status: MemberStatus | null
  /** The local node's suspicion, if any. */
  readonly opinion: Suspicion | null
  /** The pending decision; empty unless this node is the leader. */
  readonly pending: readonly string[]
  /** Past incarnations, oldest first. */
  readonly ended: readonly DepartureView[]
}

/** Undefined for a name that no node has or had. */
export function whyNode({ cluster }: CommandNode, name: string): WhyNode | undefined {
  if (cluster === undefined) return undefined
  const { facts, monitorDriver } = cluster
  const member = facts.memberByName(name)
  const ended = facts.ended().filter((one) => one.name === name)
  if (member === undefined && ended.length === 0) return undefined
  const suspicion = monitorDriver?.failureMonitor.opinions.find((one) => one.member === member?.number)
  const pending = monitorDriver?.failureMonitor.decisions.find(({ subject }) => subject === member?.number)
  return {
    about: 'node',
    node: name,
    number: member?.number ?? null,
    status: member?.status ?? null,
    opinion: suspicion ?? null,
    pending: pending === undefined ? [] : explain(pending),
    ended: ended.map((one) => departureView(facts, one)),
  }
}
