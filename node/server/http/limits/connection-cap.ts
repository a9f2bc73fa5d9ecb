// Keeps the connections of clients below the process's limit of file descriptors.
//
// A connection takes a client's place with its first request. Without a free place it can still be a probe or another
// node, so a few more connections are accepted, and the oldest of those makes way for a new one.
import { Fault } from '../../../../runtime/faults/fault.ts'
import type { Socket } from 'node:net'

/** Connections beyond the cap, which can ask the probes and are refused anything else. */
export const spareConnections = 32
/** Descriptors that are left to the journal, the cluster and the app: an eighth, but at least this many or else half. */
export const reservedDescriptorsMin = 256

export function connectionsMaxFor(descriptorsMax: number): number {
  if (descriptorsMax === Infinity) return Infinity
  const reserved = Math.min(descriptorsMax / 2, Math.max(reservedDescriptorsMin, descriptorsMax / 8))
  return Math.max(1, Math.floor(descriptorsMax - reserved) - spareConnections)
}

export class ConnectionCap {
  readonly max: number
  readonly #clients = new Set<Socket>()
  /** Those without a place, oldest first. By remote address, because TLS gives its requests another socket object. */
  readonly #unplaced = new Map<string, Socket>()

  constructor(max: number) {
    this.max = max
  }

  accepted(socket: Socket): void {
    const key = keyOf(socket)
    this.#unplaced.set(key, socket)
    socket.on('close', () => this.#unplaced.get(key) === socket && this.#unplaced.delete(key))
    for (const [oldestKey, oldest] of this.#unplaced) {
      if (this.#clients.size + this.#unplaced.size <= this.max + spareConnections) break
      this.#unplaced.delete(oldestKey)
      oldest.destroy()
    }
  }

  /** Returns whether the connection has a client's place, or could take one. */
  admit(socket: Socket): boolean {
    if (this.#clients.has(socket) || socket.destroyed) return true
    if (this.isFull) return false
    this.exempt(socket)
    this.#clients.add(socket)
    socket.on('close', () => this.#clients.delete(socket))
    return true
  }

  /** For a connection of another node, which the cluster's own limits cover. */
  exempt(socket: Socket): void {
    this.#unplaced.delete(keyOf(socket))
  }

  get isFull(): boolean {
    return this.#clients.size >= this.max
  }

  refusal(): Fault {
    return new Fault(
      'sockets-full',
      `Cannot serve more than ${this.max} connections with this limit of open files`,
      {
        hint: 'Retry, use another node, or raise the limit (ulimit -n).',
        details: { isTransient: true },
      },
    )
  }
}

let shared: ConnectionCap | undefined

/** The servers of one process share its descriptors. */
export function processConnectionCap(): ConnectionCap {
  return (shared ??= new ConnectionCap(connectionsMaxFor(descriptorLimit())))
}

/** Windows has no such limit. */
function descriptorLimit(): number {
  const report = process.report as typeof process.report & { excludeNetwork: boolean }
  const { excludeNetwork } = report
  // Otherwise the report looks up the name of each socket's peer.
  report.excludeNetwork = true
  const { userLimits } = report.getReport() as { userLimits?: { open_files: { soft: number | 'unlimited' } } }
  report.excludeNetwork = excludeNetwork
  const limit = userLimits?.open_files.soft
  return typeof limit === 'number' ? limit : Infinity
}

function keyOf({ remoteAddress, remotePort, localPort }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localPort}`
}
