// Converts a rejected council command into a fault.
import { Fault } from '../../../runtime/fault.ts'
import type { HomeSite } from '../../../runtime/cluster/state/home.ts'

/** Repeats `refusalCodes` so that each is documented and tested as a fault code. */
export type RefusedCode =
  | 'member-unknown'
  | 'member-revoked'
  | 'member-ended'
  | 'member-draining'
  | 'name-taken'
  | 'cluster-full'
  | 'homes-full'
  | 'home-stale'
  | 'place-split'
  | 'lease-taken'
  | 'leases-full'
  | 'settings-full'
  | 'revocations-full'
  | 'command-malformed'
  | 'member-outdated'
  | 'journal-foreign'

export interface RefusalDetails {
  readonly why: string
  readonly hint: string
  readonly home?: HomeSite | undefined
}

/** @param attempt the first half of the message: `Cannot claim "bank"` */
export function refusalFault(attempt: string, code: RefusedCode, { why, hint, home }: RefusalDetails): Fault {
  const details = home === undefined ? {} : { top: home.top, member: home.member }
  return new Fault(code, `${attempt}: ${why}`, { hint, details })
}
