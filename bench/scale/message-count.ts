// Counts the messages that the nodes of this process send to other nodes.
import { controlTags } from '../../node/cluster/peers/peer-wire.ts'
import type { Node } from 'troupe'
import type { Session } from '../../transports/session/session.ts'

/** Heartbeats, gossip and probes follow timers instead of operations. */
const periodicTags: ReadonlySet<unknown> = new Set([
  controlTags.failure,
  controlTags.groups,
  controlTags.mesh,
])

let count = 0
let isCounting = false

/** Counts from the first call at which the node has a peer. A control frame counts as one message. */
export function messagesSent(node: Node): number {
  const [peer] = node.cluster?.peerNetwork.peers.connections ?? []
  if (peer === undefined || isCounting) return count
  isCounting = true
  // The built package does not export the class.
  const prototype = Object.getPrototypeOf(peer.line.session) as { write: Session['write'] }
  const { write } = prototype
  prototype.write = function (lane, frame) {
    const isWritten = write.call(this, lane, frame)
    if (isWritten && (frame.count > 0 || !periodicTags.has(frame.body[0]))) count += Math.max(1, frame.count)
    return isWritten
  }
  return count
}
