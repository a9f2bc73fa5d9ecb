// Keeps a session with every reachable device, contact and relay. It opens no port until there is a use for one.
import { messageOf } from '../../shared/values.ts'
import { Session } from './session.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Network } from './network.ts'
import type { Channel, Frame } from './protocol.ts'

const retryMs = 500
const longestRetryMs = 10_000
/** How long a connection to a graph device may stay open without pairing or a relay token. */
const graphUnpairedMsMax = 60_000

export interface Target {
  readonly id: string
  readonly addresses: readonly string[]
}

export interface ConnectionHandler {
  targets(): Target[]
  isAdmitted(session: Session): boolean
  listening(addresses: readonly string[]): void
  opened(session: Session): void
  received(session: Session, frame: Frame): void
  closed(session: Session): void
  failed(peer: string, problem: string): void
}

export class Connections {
  readonly sessions: Set<Session> = new Set()
  /** Why the last attempt to reach a peer failed. */
  readonly dialErrors: Map<string, string> = new Map()
  readonly #log: FeedLog
  readonly #listen: string | undefined
  readonly #handler: ConnectionHandler
  readonly #retries = new Map<string, { failures: number; atMs: number }>()
  #starting: Promise<Network> | undefined
  #stopping: Promise<unknown> | undefined
  #stopped = new AbortController()

  constructor(log: FeedLog, listen: string | undefined, handler: ConnectionHandler) {
    this.#log = log
    this.#listen = listen
    this.#handler = handler
  }

  /** Listens if necessary, and dials every target that is not connected. */
  async start(): Promise<void> {
    const { signal } = this.#stopped
    this.#starting ??= this.#startNetwork(signal).catch((error: unknown) => {
      this.#starting = undefined
      throw error
    })
    this.#maintain(await this.#starting, signal)
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    this.#stopped = new AbortController()
    for (const session of this.sessions) session.close()
    this.sessions.clear()
    this.#retries.clear()
    // The caller of `start` has received a failure to start.
    this.#stopping =
      this.#starting?.then(
        (network) => network.stop(),
        () => {},
      ) ?? this.#stopping
    this.#starting = undefined
    await this.#stopping
  }

  async #startNetwork(signal: AbortSignal): Promise<Network> {
    await this.#stopping
    const { startNetwork } = await import('./network.ts')
    const listenOn = (address: string): Promise<Network> =>
      startNetwork(this.#log.keys.seed, address, (channel) => void this.#serve(channel, signal))
    const listen = this.#listen ?? '127.0.0.1:0'
    // Peers know the previous port, so it is preferred to a new one.
    const previous = listen.replace(/:0$/, `:${this.#log.read<string>('port') ?? 0}`)
    const network = await listenOn(previous).catch(() => listenOn(listen))
    if (signal.aborted) return network
    this.#log.write('port', network.addresses[0]?.split(':').at(-1))
    this.#handler.listening(network.addresses)
    const timer = setInterval(() => this.#maintain(network, signal), retryMs).unref()
    signal.addEventListener('abort', () => clearInterval(timer))
    return network
  }

  #maintain(network: Network, signal: AbortSignal): void {
    if (signal.aborted) return
    const targets = new Map(this.#handler.targets().map((target) => [target.id, target]))
    for (const session of this.sessions) {
      const isKnown = targets.has(session.peer) || this.#handler.isAdmitted(session)
      if (!isKnown && Date.now() > session.openedAtMs + graphUnpairedMsMax) session.close()
    }
    for (const { peer } of this.sessions) targets.delete(peer)
    for (const target of targets.values())
      if (target.addresses.length > 0) void this.#dial(network, target, signal)
  }

  async #dial(network: Network, { id, addresses }: Target, signal: AbortSignal): Promise<void> {
    const retry = this.#retries.get(id) ?? { failures: 0, atMs: 0 }
    if (Date.now() < retry.atMs) return
    this.#retries.set(id, retry)
    retry.atMs = Infinity
    try {
      await this.#serve(await network.dial(id, addresses, signal), signal)
      retry.failures = 0
    } catch (error) {
      this.dialErrors.set(id, messageOf(error))
      retry.failures++
    }
    retry.atMs = Date.now() + Math.random() * Math.min(longestRetryMs, retryMs * 2 ** retry.failures)
  }

  async #serve(channel: Channel, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return channel.close()
    const session = new Session(channel, this.#log)
    this.sessions.add(session)
    this.dialErrors.delete(session.peer)
    try {
      this.#handler.opened(session)
      await session.run((frame) => this.#handler.received(session, frame))
    } catch (error) {
      this.#handler.failed(session.peer, messageOf(error))
    } finally {
      session.close()
      this.sessions.delete(session)
      this.#handler.closed(session)
    }
  }
}
