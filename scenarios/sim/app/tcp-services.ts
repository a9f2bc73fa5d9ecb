// Connects an app's `net.connect` to the test's TCP services, and applies the faults of outside services to them.
import { AsyncResource } from 'node:async_hooks'
import { Socket } from 'node:net'
import { contextOwner, outOfContext } from '../../../runtime/cell/context.ts'
import { errorText } from '../../testing/app/app-test.ts'
import { callingClock, describeCaller } from '../substitutes/calling-code.ts'
import { socketError, TcpEnd } from '../substitutes/memory-tcp.ts'
import { note } from './timeline.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { TcpSubstitute } from '../substitutes/app-substitutes.ts'
import type { TcpLink } from '../substitutes/memory-tcp.ts'
import type { Declarations } from './declarations.ts'
import type { Arena } from '../workloads/story.ts'

const delayMsMax = { usual: 20, slow: 4_000 }
/** How often a connection looks for faults, and the share of those looks in which `service-lossy` breaks it. */
const [checkMs, breakShare] = [100, 0.1]

type Accept = (socket: Socket) => unknown

export class TcpServices implements TcpSubstitute {
  readonly #arena: Arena
  readonly #declarations: Declarations
  readonly #services = new Map<string, Accept>()
  #connections = 0

  constructor(arena: Arena, declarations: Declarations) {
    this.#arena = arena
    this.#declarations = declarations
  }

  serve(origin: string, accept: Accept): void {
    const url = URL.parse(origin)
    if (url === null || url.port === '' || url.hostname === '')
      throw new TypeError(`Cannot add the service ${origin}: write its address as tcp://host:port`)
    this.#services.set(addressOf(url.hostname, url.port), accept)
    this.#declarations.changed()
  }

  refusalOf(args: readonly unknown[]): string | undefined {
    const { address } = targetOf(args)
    if (address === undefined) return 'Only TCP is simulated. Give the app a stand-in, made with service(fn).'
    if (this.#services.has(address) || !this.#declarations.areComplete) return undefined
    return `Answer it with service('tcp://${address}', …) in setup.`
  }

  connect(socket: Socket, args: readonly unknown[]): Socket {
    const arena = this.#arena
    const { address = '', listener } = targetOf(args)
    if ('encrypted' in socket) {
      arena.flaw(
        `the app opened a TLS connection to ${address}. TLS is not simulated: connect without it in a test.`,
      )
      throw socketError('ECONNREFUSED', address)
    }
    const clock: Clock & { life?: string } = callingClock() ?? arena.cluster.clock
    const random = arena.random.fork(`tcp ${++this.#connections}`)
    const link = this.#linkOf(random)
    const caller = describeCaller() ?? 'the app'
    const label = `${caller}: tcp://${address}`
    const asCaller = AsyncResource.bind(runAsCaller)
    const client = new TcpEnd(socket, link, (run) => clock.soon(() => asCaller(run)))
    if (listener !== undefined) socket.once('connect', listener)
    const open = async (): Promise<void> => {
      await this.#declarations.until(() => this.#services.has(address))
      await arena.sleep(link.delayMs())
      const accept = this.#services.get(address)
      if (accept === undefined)
        arena.flaw(`Socket.connect was called by ${caller} for ${address}. ${this.refusalOf(args)}`)
      if (socket.destroyed || clock.life === 'dead') return
      if (accept === undefined || arena.troubles.includes('service-down')) {
        note(arena, `${label} is refused`)
        return client.fail(socketError('ECONNREFUSED', address))
      }
      note(arena, `${label} connects`)
      const server = new TcpEnd(new Socket().on('error', ignore), link, (run) =>
        this.#runService(address, run),
      )
      client.open(server, address)
      server.open(client, '127.0.0.1:50000')
      this.#runService(address, () => accept(server.socket))
      await this.#injectFaults({ client, server, random, label }, () => clock.life === 'dead')
    }
    void outOfContext(open)
    return socket
  }

  #linkOf(random: Random): TcpLink {
    const { cluster } = this.#arena
    const delayMs = (): number =>
      1 + random.integer(delayMsMax[this.#arena.troubles.includes('service-slow') ? 'slow' : 'usual'])
    return { clock: cluster.clock, random, delayMs }
  }

  async #injectFaults(
    { client, server, random, label }: { client: TcpEnd; server: TcpEnd; random: Random; label: string },
    isNodeDead: () => boolean,
  ): Promise<void> {
    const arena = this.#arena
    while (!server.socket.destroyed) {
      await arena.sleep(checkMs)
      const isLossy = arena.troubles.includes('service-lossy') && random.next() < breakShare
      if (server.socket.destroyed || !(isLossy || isNodeDead() || arena.troubles.includes('service-down')))
        continue
      const isHalfOpen = isLossy && random.next() < 0.5
      note(
        arena,
        `${label} ${isNodeDead() ? 'ends with its node' : isHalfOpen ? 'is left half open' : 'is reset'}`,
      )
      server.reset()
      if (isHalfOpen) client.abandon()
      else client.reset()
      return
    }
  }

  #runService(address: string, run: () => unknown): void {
    const report = (error: unknown): void => {
      // A service that reads with `for await` gets the reset as an error.
      if (
        !/^(ECONNRESET|EPIPE|ERR_STREAM_PREMATURE_CLOSE)$/.test(
          String((Object(error) as { code?: unknown }).code),
        )
      )
        this.#arena.flaw(`the service for tcp://${address} failed: ${errorText(error)}`)
    }
    outOfContext(() => void Promise.try(run).catch(report))
  }
}

/** A real listener's exception would reach the actor that owns it. */
function runAsCaller(run: () => void): void {
  try {
    run()
  } catch (error) {
    if (contextOwner()?.threw?.(error) !== true) throw error
  }
}

/** Reads the arguments of `net.connect` or `socket.connect`. The address is undefined for a path. */
function targetOf(given: readonly unknown[]): {
  address: string | undefined
  listener: (() => void) | undefined
} {
  // Node.js passes its own calls on as one array.
  const args: readonly unknown[] = Array.isArray(given[0]) ? given[0] : given
  const [first, second] = args
  const { port, host } = (
    typeof first === 'object' ? Object(first) : { port: first, host: second }
  ) as Record<string, unknown>
  return {
    address:
      Number(port) > 0
        ? addressOf(typeof host === 'string' ? host : 'localhost', String(Number(port)))
        : undefined,
    listener: args.find((one) => typeof one === 'function') as (() => void) | undefined,
  }
}

function addressOf(host: string, port: string): string {
  const name = host.toLowerCase().replace(/^localhost$/, '127.0.0.1')
  return `${name.includes(':') && !name.startsWith('[') ? `[${name}]` : name}:${port}`
}

function ignore(): void {}
