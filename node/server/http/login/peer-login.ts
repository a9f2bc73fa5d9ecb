// Lets a login code be redeemed through any node that shares a port with the node that made it.
import { anyInput, rpcMethod } from '../../../hosting/thread-rpc/rpc-table.ts'
import { randomToken } from './authenticator.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Authenticator } from './authenticator.ts'

/** The code ends in this node's member number. */
export function createSharedLoginCode(authenticator: Authenticator, cluster: Cluster): string {
  const redeem = (code: unknown): string | undefined => authenticator.redeem(String(code))
  cluster.peerRpc.extraMethods.set('redeem', rpcMethod('trusted', anyInput, redeem))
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
  const session = await cluster.call(member, 'redeem', code).catch(() => undefined)
  return typeof session === 'string' ? session : undefined
}
