// Builds the capture and restore contexts that reconnect watches, asks and refs across a move.
import { Far } from '../../runtime/far.ts'
import { refAt } from '../../runtime/ref.ts'
import type { CaptureContext } from '../../runtime/capture.ts'
import type { Origin } from '../../runtime/envelope.ts'
import type { RestoreContext } from '../../runtime/furnish.ts'
import type { Resident } from './resident.ts'

/** @param originOf serializes the reply address of a pending ask */
export function captureContextOf(resident: Resident, originOf: (origin: Origin) => unknown): CaptureContext {
  const { host } = resident.station.runtime
  return {
    origin: originOf,
    watchedBy: (cell, token, hear) => resident.handWatchOver(cell, token, hear),
    watches: (path, target) => resident.watchFor(path, target),
    signal: (path, signal) => {
      if (signal.type === 'down') resident.tellEnd(path, signal.ref.path, signal.exit)
    },
    offer: (envelope, timeoutMs) => {
      const to = new Far(envelope.to.path)
      return host.elsewhere?.offer(to, envelope, timeoutMs) ?? Promise.resolve()
    },
  }
}

/** @param originOf deserializes that reply address */
export function restoreContextOf(resident: Resident, originOf: (data: unknown) => Origin): RestoreContext {
  const { definitions } = resident
  const { host } = resident.station.runtime
  return {
    definitionOf: (name) => definitions.get(name),
    origin: originOf,
    party: (path) => new Far(path),
    ref: (path) => refAt(host, path),
    watches: (cell, path) => resident.watch(path, { path: cell.path }),
    watched: (cell) => resident.report(cell),
  }
}
