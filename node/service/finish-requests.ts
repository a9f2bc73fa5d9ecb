// The first part of a service's stop: its clients and actors leave, and the requests in progress finish.
import { Ask } from '../../runtime/messaging/ask.ts'
import { hasConnectedTarget } from '../cluster/moves/drain.ts'
import type { ClientRelease } from '../http/client-release.ts'
import type { Listener } from '../http/listener.ts'
import type { Node } from '../node.ts'

/** How long WebSocket clients get to move, on a node without a stop timeout. */
const untimedReleaseMs = 1_000
const namesShownMax = 50

/**
 * @param untilSiblingsDrained waits for the requests of the nodes that stop together with this one, which need its shards
 * @returns how many requests and moves of clients did not finish in time
 */
export async function finishRequests(
  node: Node,
  listener: Listener,
  clients: ClientRelease,
  untilSiblingsDrained?: () => Promise<void>,
): Promise<number> {
  const stop = node.beginTimedStop()
  const { cluster } = node
  const hasSuccessor = cluster !== undefined && hasConnectedTarget(cluster)
  if (stop === undefined) {
    if (hasSuccessor && clients.sessions.size > 0) {
      listener.beginLeaving()
      await clients.releaseAll(untimedReleaseMs)
    }
    const unfinished = await listener.drain()
    await untilSiblingsDrained?.()
    return unfinished
  }
  if (hasSuccessor) {
    listener.beginLeaving()
    const released = clients.releaseAll(stop.leftMs / 3)
    // This node's requests may need handlers that no other node has, so it keeps its shards until they are done.
    const lacking = await cluster.catalogs.whichPeersLackHandlers()
    const isLastOfRelease = lacking.length > 0 && !lacking.includes(false)
    const handover = isLastOfRelease || untilSiblingsDrained !== undefined ? undefined : stop.handOver()
    // Shards with long work move later, and a request that arrives just before the deadline could not finish.
    await Promise.all([released, stop.forShare(1 / 8, handover)])
    await listener.stopAccepting()
    await stop.forShare(
      untilSiblingsDrained ? 3 / 4 : 1 / 8,
      listener.drain(stop.leftMs).then(untilSiblingsDrained),
    )
    void stop.handOver()
  }
  // A seat moves only when its room has handled the earlier messages, which can take as long as any request.
  const unfinished = await listener.drain(stop.leftMs)
  return unfinished + (await clients.finishHandovers(stop.leftMs))
}

/** The warning about requests that a stop cuts. It names the asks that this node's main thread still waits for. */
export function unfinishedRequestsText({ runtime }: Node, count: number): string {
  const asks = runtime.host.timers.entries.filter((entry) => entry instanceof Ask)
  const names = [...new Set(asks.map(({ receiver, name }) => `${receiver} (${name})`))]
  const more = names.length > namesShownMax ? ` and ${names.length - namesShownMax} more` : ''
  const awaited =
    names.length === 0 ? '' : `; no reply yet from ${names.slice(0, namesShownMax).join(', ')}${more}`
  return `Stopping with ${count} requests still in progress${awaited}`
}
