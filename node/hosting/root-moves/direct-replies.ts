// Lets the new owner of a shard or a root answer the asks in a moved mailbox without the previous owner, which is about to leave.
// A node accepts a reply only from the node that it has asked, so the previous owner first introduces its successor.
import { RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { ProxiedAsk } from '../../../transports/rpc/request-proxy.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import { within } from '../../../runtime/time/timeout.ts'
import type { Origin } from '../../../runtime/protocol/envelope.ts'
import type { Endpoint } from '../threads/endpoint.ts'
import type { CarriedAsk, CarriedAsks } from './carried-asks.ts'

/** The shard serves nobody meanwhile. After this time the replies pass through the previous owner. */
const introductionMs = 500

/** The input of `expect-replies`. */
export interface Introduction {
  /** The successor's member number. */
  readonly member: number
  /** The asks, by their ids on the calling node. */
  readonly ids: readonly number[]
}

/**
 * Changes the wire forms of a captured root's asks, so that they are answered directly.
 * @returns the ids of the proxies to drop if the move commits
 */
export async function bypassProxies(
  endpoint: Endpoint,
  target: number,
  { proxied }: CarriedAsks,
): Promise<number[]> {
  const bypassed: number[] = []
  const direct = await introduceSuccessor(endpoint, target, [...proxied.keys()], (id) => bypassed.push(id))
  for (const [origin, carried] of proxied) {
    if (direct.has(origin)) bypassed.push(carried.id)
    Object.assign(carried, direct.get(origin))
  }
  return bypassed
}

/**
 * Main thread only. Never rejects.
 * @param target the new owner, as a negative number
 * @param dropProxy takes each proxy on this node that the replies will bypass
 * @returns the wire forms of the asks that it may answer directly
 */
export async function introduceSuccessor(
  endpoint: Endpoint,
  target: number,
  origins: readonly (Origin | undefined)[],
  dropProxy: (id: number) => void,
): Promise<Map<Origin, CarriedAsk>> {
  const { replies, runtime, ids } = endpoint
  const { clock } = runtime.host
  const asks = origins.flatMap((origin) => {
    if (!(origin instanceof RemoteOrigin)) return []
    // A worker knows another node's ask only by the main thread's proxy.
    const proxy = origin.ask.thread === endpoint.thread ? replies.peek(origin.ask.id) : undefined
    const { ask } = proxy instanceof ProxiedAsk ? proxy.origin : origin
    return isNode(ask.thread) ? [{ origin, ask }] : []
  })
  const carried = new Map<Origin, CarriedAsk>()
  const introductions = [...Map.groupBy(asks, ({ ask }) => ask.thread)].map(async ([caller, some]) => {
    const input: Introduction = { member: -target, ids: some.map(({ ask }) => ask.id) }
    const called = endpoint.callInBulk(caller, 'expect-replies', input).catch(() => false)
    if ((await within(clock, { ms: introductionMs }, called)) !== true) return
    for (const { origin, ask } of some) {
      if (origin.ask !== ask) dropProxy(origin.ask.id)
      const chain = ids?.chainOut(ask.chain, target) ?? []
      carried.set(origin, { replyTo: caller, id: ask.id, remainingMs: origin.dueMs - clock.now(), chain })
    }
  })
  await Promise.all(introductions)
  return carried
}

/** On the calling node. @returns whether the successor can reach it */
export function expectReplies(endpoint: Endpoint, source: number, { member, ids }: Introduction): boolean {
  const successor = endpoint.ids?.in(-member)
  if (successor === undefined || (isNode(successor) && !endpoint.router.links.has(successor))) return false
  for (const id of ids) endpoint.replies.addSuccessor(id, source, successor)
  return true
}

export function parseIntroduction(input: unknown): Introduction | undefined {
  const { member, ids } = Object(input) as Record<string, unknown>
  const isValid = Number.isSafeInteger(member) && Array.isArray(ids) && ids.every(Number.isSafeInteger)
  return isValid ? { member: member as number, ids: ids as number[] } : undefined
}
