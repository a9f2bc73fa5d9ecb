// The optional packet filter: keeps the kernel's table in step with the members and the blocked sources.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { parseNetwork } from './ip-network.ts'
import type { IpNetwork } from './ip-network.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

/** Sources that the packet filter blocks. */
export const blockedSourcesMax = 4_096
/** Blocked sources and member addresses together. */
export const filterSourcesMax = 40_000

export interface PacketFilterOptions {
  /** The network interface, such as `eth0`. */
  readonly interface: string
  /** Addresses and networks whose packets are dropped. */
  readonly blocked?: readonly string[] | undefined
}

export interface FilterEntry extends IpNetwork {
  readonly isBlocked: boolean
}

export interface Counters {
  readonly packets: number
  readonly bytes: number
}

export interface FilterBackend {
  readonly ended: Promise<void>
  /** Replaces the table. Entries that stay keep their counters. */
  sync(entries: readonly FilterEntry[]): Promise<readonly Counters[]>
  close(): Promise<void>
}

export interface SourceLine extends Counters {
  readonly source: string
  /** The members at this address. */
  readonly peers: readonly string[]
  readonly isBlocked: boolean
}

export interface FilterStatus {
  readonly interface: string | null
  /** Why the filter is not running; null if it is. */
  readonly unavailable: string | null
  readonly sources: readonly SourceLine[]
}

export interface PacketFilterDeps {
  readonly options: PacketFilterOptions | undefined
  /** The other members. */
  members(): readonly Pick<Member, 'name' | 'addresses'>[]
  warn(message: string): void
}

export class PacketFilter {
  readonly #deps: PacketFilterDeps
  readonly #blocked = new Map<string, IpNetwork>()
  #backend: FilterBackend | undefined = undefined
  #unavailable = 'no interface is configured'

  /** @throws {Fault} `argument-invalid` */
  constructor(deps: PacketFilterDeps) {
    this.#deps = deps
    if (deps.options === undefined) return
    const { interface: device, blocked = [] } = deps.options
    if (typeof device !== 'string' || !/^[^\s/]{1,15}$/.test(device))
      throw invalid(typeof device === 'string' ? device : '', 'it is not the name of a network interface')
    for (const source of blocked) this.#add(networkOf(source))
  }

  /** Attaches the filter if one is configured. If that fails, the node logs why and runs without it. */
  async open(): Promise<void> {
    const { options } = this.#deps
    if (options === undefined) return
    const { startFilterProcess } = await import('./system-filter-process.ts')
    this.#backend = startFilterProcess(options.interface)
    void this.#backend.ended.then(() => this.status())
    await this.status()
  }

  async close(): Promise<void> {
    const backend = this.#backend
    this.#backend = undefined
    await backend?.close()
  }

  membersChanged(): void {
    if (this.#backend !== undefined) void this.status()
  }

  /** Updates the kernel's table and reads its counters. Never throws. */
  async status(): Promise<FilterStatus> {
    const device = this.#deps.options?.interface ?? null
    const entries = this.#entries()
    try {
      const counters = await this.#backend?.sync(entries)
      if (counters !== undefined) {
        const sources = entries.map(({ text: source, peers, isBlocked }, index) => {
          const { packets = 0, bytes = 0 } = counters[index] ?? {}
          return { source, peers, isBlocked, packets, bytes }
        })
        return { interface: device, unavailable: null, sources }
      }
    } catch (error) {
      if (this.#backend !== undefined) {
        this.#unavailable = (error as Error).message
        this.#deps.warn(`The packet filter is unavailable: ${this.#unavailable}`)
        await this.close()
      }
    }
    return { interface: device, unavailable: this.#unavailable, sources: [] }
  }

  /** @throws {Fault} `argument-invalid` `filter-unavailable` */
  async block(source: string): Promise<FilterStatus> {
    const network = networkOf(source)
    const [peer] = this.#entries().find(({ text }) => text === network.text)?.peers ?? []
    if (peer !== undefined) throw invalid(source, `it is the address of the member "${peer}"`)
    this.#add(network)
    return await this.#apply()
  }

  /** @throws {Fault} `argument-invalid` `filter-unavailable` */
  async unblock(source: string): Promise<FilterStatus> {
    if (!this.#blocked.delete(networkOf(source).text)) throw invalid(source, 'it is not blocked')
    return await this.#apply()
  }

  async #apply(): Promise<FilterStatus> {
    const status = await this.status()
    if (status.unavailable === null) return status
    throw new Fault('filter-unavailable', `Cannot change the packet filter: ${status.unavailable}`, {
      hint: 'Start the node on Linux with privileges and --packet-filter INTERFACE, or use a firewall.',
    })
  }

  #add(network: IpNetwork): void {
    if (this.#blocked.size >= blockedSourcesMax && !this.#blocked.has(network.text))
      throw invalid(network.text, `${blockedSourcesMax} sources are already blocked`)
    this.#blocked.set(network.text, network)
  }

  /** The longest prefix wins, so a member's own entry exempts it from a blocked network. */
  #entries(): (FilterEntry & { readonly peers: string[] })[] {
    const entries = new Map<string, FilterEntry & { readonly peers: string[] }>()
    for (const [text, network] of this.#blocked) entries.set(text, { ...network, isBlocked: true, peers: [] })
    for (const { name, addresses } of this.#deps.members()) {
      for (const address of addresses.filter((one) => !one.includes('/p2p-circuit'))) {
        const network = parseNetwork(/^\/ip[46]\/([^/]+)/.exec(address)?.[1] ?? '')
        if (network === undefined) continue
        const entry = entries.get(network.text) ?? { ...network, isBlocked: false, peers: [] }
        if (!entry.peers.includes(name)) entry.peers.push(name)
        entries.set(network.text, entry)
      }
    }
    return [...entries.values()]
  }
}

function networkOf(source: string): IpNetwork {
  const network = parseNetwork(source)
  if (network === undefined) throw invalid(source, 'it is not an IP address, or a network without host bits')
  return network
}

function invalid(value: string, reason: string): Fault {
  return new Fault(
    'argument-invalid',
    `Cannot use "${escapeText(value, 60)}" in the packet filter: ${reason}`,
    {
      hint: 'Run "filter" to list the sources. A source is written like 192.0.2.7, 192.0.2.0/24 or 2001:db8::/32.',
    },
  )
}
