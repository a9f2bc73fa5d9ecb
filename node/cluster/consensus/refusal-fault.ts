// Converts a rejected council command into a fault.
import type { RefusalCode } from '../../../runtime/cluster/commands/result.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { HomeSite } from '../../../runtime/cluster/state/home.ts'

const hints: Readonly<Partial<Record<RefusalCode, string>>> = {
  'member-unknown': 'The node is no longer a member; check "nodes".',
  'member-ended': 'This process was removed from the cluster; restart it.',
  'member-revoked':
    'To use this machine again, move its cluster and journal folders away, and run "troupe cluster join" with a new token.',
  'member-draining': 'Choose a node that is not draining.',
  'member-outdated': 'Upgrade the node to the version that the cluster runs.',
  'cluster-full': 'Remove a member first.',
  'home-stale': 'The root has moved or stopped; check "homes" and retry.',
  'lease-taken': 'Retry after the holder has released the lease or left.',
  'leases-full': 'Release leases that are no longer needed.',
  'settings-full': 'Delete settings that are no longer needed.',
  'command-malformed': 'Check the types and lengths of the values.',
}

export interface RefusalDetails {
  readonly why: string
  readonly hint?: string
  readonly home?: HomeSite | undefined
}

/** @param attempt the first half of the message: `Cannot claim "bank"` */
export function refusalFault(attempt: string, code: RefusalCode, { why, hint, home }: RefusalDetails): Fault {
  const details = home === undefined ? {} : { top: home.top, member: home.member }
  return new Fault(code, `${attempt}: ${why}`, {
    hint: hint ?? hints[code] ?? 'Check "nodes" and "homes".',
    details,
  })
}

export function notMember(attempt: string): Fault {
  return new Fault('node-expelled', `${attempt}: this node has lost its membership of the cluster`, {
    hint: 'Retry once it has rejoined, or use another node. "why NODE" gives the cause.',
  })
}
