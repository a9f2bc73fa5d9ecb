// Lets a login code be redeemed through any node that shares a port with the node that made it.
import { randomToken } from './authenticator.ts'
import { definePeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Authenticator } from './authenticator.ts'

/** Takes a code, and answers with a session. */
const redeemCall = definePeerCall<string, string | null>('redeem', { callers: 'trusted' })

/** The code ends in this node's member number. */
export function createSharedLoginCode(authenticator: Authenticator, cluster: Cluster): string {
  cluster.calls.serve(redeemCall, (code) => authenticator.redeem(code) ?? null)
  return authenticator.createLoginCode(`${randomToken()}.${cluster.member}`)
}

/** @returns a session, unless the code is used or unknown, or its node has ended */
export async function redeemLoginCode(
  authenticator: Authenticator,
  cluster: Cluster | undefined,
  code: string,
): Promise<string | undefined> {
  const member = Number(code.split('.')[1])
  if (cluster?.facts.member(member) === undefined || member === cluster.member)
    return authenticator.redeem(code)
  return (await cluster.calls.ask(member, redeemCall, code).catch(() => null)) ?? undefined
}
