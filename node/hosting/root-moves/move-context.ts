// Builds the capture and restore contexts that reconnect watches, asks and refs across a move.
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { CaptureContext } from '../../../runtime/migration/capture.ts'
import type { Origin } from '../../../runtime/protocol/envelope.ts'
import type { RestoreContext } from '../../../runtime/migration/restore.ts'
import type { RootHost } from '../root-host.ts'

/**
 * @param target a thread, or a node as a negative number
 * @param originOf serializes the reply address of a pending ask
 */
export function captureContextOf(
  rootHost: RootHost,
  target: number,
  originOf: (origin: Origin) => unknown,
): CaptureContext {
  const { host } = rootHost.endpoint.runtime
  return {
    origin: originOf,
    watchedBy: (cell, token, hear) => rootHost.handWatchOver(cell, token, hear),
    watches: (path, watched) => {
      // Another node registers the root's watches itself.
      if (!isNode(target)) rootHost.watchFor(path, watched)
    },
    signal: (path, signal) => {
      if (signal.type === 'down') rootHost.tellEnd(path, signal.ref.path, signal.exit)
    },
    offer: (envelope, timeoutMs) => {
      const to = new RemoteAddress(envelope.to.path)
      return host.remoting?.offer(to, envelope, timeoutMs) ?? Promise.resolve()
    },
  }
}

/** @param originOf deserializes that reply address */
export function restoreContextOf(rootHost: RootHost, originOf: (data: unknown) => Origin): RestoreContext {
  const { definitions } = rootHost
  const { host } = rootHost.endpoint.runtime
  return {
    definitionOf: (name) => definitions.get(name),
    origin: originOf,
    party: (path) => new RemoteAddress(path),
    ref: (path) => refAt(host, path),
    watches: (cell, path) => rootHost.watch(path, { path: cell.path }),
    watched: (cell) => rootHost.report(cell),
  }
}
