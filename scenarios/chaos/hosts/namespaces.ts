// Hosts as Linux network namespaces on one bridge, with partitions and packet loss.
import { execFile, spawn } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { promisify } from 'node:util'
import { DatabaseRelay } from './database-relay.ts'
import { RunRecord } from './run-record.ts'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { DatabaseEndpoint } from './database-relay.ts'
import type { Testbed } from './testbed.ts'

const command = promisify(execFile)
/** Not routable from outside the namespaces, so concurrent runs can use the same subnet. */
const privateSubnet = '10.91.0'
const port = 4_001

/**
 * Requires only root and iproute2. Packets are dropped by redirecting them (`tc`, clsact) to an unread device on
 * the bridge side, so the sender sees no error.
 */
export class Namespaces implements Testbed {
  readonly count: number
  readonly record: RunRecord
  databaseRelay: DatabaseRelay | undefined = undefined
  /** The last host, if it is this process's own namespace, so that a script's node can take part. */
  readonly ownHost: number | undefined
  readonly #subnet: string
  #rules = 0

  private constructor(count: number, record: RunRecord, hasOwnHost: boolean) {
    this.ownHost = hasOwnHost ? count : undefined
    this.#subnet = hasOwnHost ? unusedSubnet() : privateSubnet
    this.count = count
    this.record = record
  }

  /** Creates and removes a trial network. Returns why that failed, or undefined. */
  static async unavailableReason(): Promise<string | undefined> {
    if (process.getuid?.() !== 0) return 'network namespaces need root'
    try {
      await using net = await Namespaces.open(1)
      await net.lose(1, 0.5)
      await net.heal()
      return undefined
    } catch (error) {
      return `ip and tc cannot set up the network: ${error instanceof Error ? error.message.trim() : String(error)}`
    }
  }

  /** Creates hosts 1 to `count`, after cleaning up crashed runs. @param database the only outside address that they reach */
  static async open(
    count: number,
    database?: DatabaseEndpoint,
    hasOwnHost: boolean = false,
  ): Promise<Namespaces> {
    await RunRecord.reap()
    const net = new Namespaces(count, await RunRecord.begin(), hasOwnHost)
    try {
      await net.#make()
      net.databaseRelay = database && (await DatabaseRelay.open(database, count, net.record.folder))
      return net
    } catch (error) {
      await net[Symbol.asyncDispose]()
      throw error
    }
  }

  address(host: number): string {
    return `${this.#subnet}.${host}`
  }

  /** All hosts use the same port. */
  port(): number {
    return port
  }

  run(
    host: number,
    args: readonly string[],
    variables: Record<string, string> = {},
  ): ChildProcessWithoutNullStreams {
    const { PATH = '', HOME = '' } = process.env
    const env = { PATH, HOME, LANG: 'C.UTF-8', ...variables }
    if (host !== this.ownHost)
      return spawn('ip', ['netns', 'exec', this.hostName(host), process.execPath, ...args], { env })
    const child = spawn(process.execPath, args, { env })
    void this.record.noteProcess(child)
    return child
  }

  /** Runs the program `ip` on a host. */
  async ip(host: number, args: string): Promise<void> {
    await ip(host === this.ownHost ? args : `-n ${this.hostName(host)} ${args}`)
  }

  /** Drops packets in one direction. */
  async cutOneWay(from: number, to: number): Promise<void> {
    await this.#addDropFilter(from, 'ingress', `u32 match ip dst ${this.address(to)}/32`)
  }

  /** Drops packets in both directions. */
  async cut(one: number, other: number): Promise<void> {
    await this.cutOneWay(one, other)
    await this.cutOneWay(other, one)
  }

  /** Drops all frames between two hosts, including multicast and packets that they route for others. */
  async cutFrames(one: number, other: number): Promise<void> {
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const)
      await this.#addDropFilter(to, 'egress', `u32 match ether src ${macOf(from)}`, 'all')
  }

  /** Cuts a host off from all others and from the database. */
  async isolate(host: number): Promise<void> {
    this.databaseRelay?.cut(host)
    for (let other = 1; other <= this.count; other++) if (other !== host) await this.cut(host, other)
  }

  /** Drops a fraction of a host's outbound packets. */
  async lose(host: number, part: number): Promise<void> {
    const most = Math.round(2 ** 32 * part)
    // Classic BPF, which needs no compiler: load a random number and match if it is below the threshold.
    const code = `4,32 0 0 4294963256,53 1 0 ${most},6 0 0 4294967295,6 0 0 0`
    await this.#addDropFilter(host, 'ingress', `bpf bytecode ${code}`)
  }

  /** Blocks inbound TCP connections like a NAT; outbound connections still work. */
  async closeInbound(host: number): Promise<void> {
    await this.#addDropFilter(host, 'egress', 'u32 match ip protocol 6 0xff match u8 0x02 0x12 at 33')
  }

  /** Resets all TCP connections of a host once. */
  async reset(host: number): Promise<void> {
    await command('ip', [
      'netns',
      'exec',
      this.hostName(host),
      'ss',
      '--tcp',
      '--kill',
      'state',
      'established',
    ])
  }

  /** Removes all filters. Links that are down stay down. */
  async heal(): Promise<void> {
    this.databaseRelay?.heal()
    for (let host = 1; host <= this.count; host++) {
      for (const direction of ['ingress', 'egress'])
        await command('tc', ['filter', 'del', 'dev', this.#linkName(host), direction])
    }
  }

  /** Takes the link down, which the host can detect. */
  async unplug(host: number): Promise<void> {
    this.databaseRelay?.cut(host)
    await command('ip', ['link', 'set', this.#linkName(host), 'down'])
  }

  async plug(host: number): Promise<void> {
    this.databaseRelay?.heal()
    await command('ip', ['link', 'set', this.#linkName(host), 'up'])
  }

  /** Removes the network and kills the processes in it. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.databaseRelay?.[Symbol.dispose]()
    await this.record.clear()
  }

  /** The name of a host's network namespace. */
  hostName(host: number): string {
    return `${this.record.prefix}h${host}`
  }

  /** The bridge side of a host's veth pair. */
  #linkName(host: number): string {
    return `${this.record.prefix}v${host}`
  }

  get #bridge(): string {
    return `${this.record.prefix}b`
  }

  /** The device that receives dropped packets. */
  get #sink(): string {
    return `${this.record.prefix}x`
  }

  async #addDropFilter(
    host: number,
    direction: 'ingress' | 'egress',
    match: string,
    protocol = 'ip',
  ): Promise<void> {
    const args = `filter add dev ${this.#linkName(host)} ${direction} protocol ${protocol} prio ${++this.#rules}`
    const redirect = `action mirred egress redirect dev ${this.#sink}`
    const [kind = '', ...rest] = match.split(' ')
    const code = kind === 'bpf' ? ['bpf', 'bytecode', rest.slice(1).join(' ')] : [kind, ...rest]
    await command('tc', [...args.split(' '), ...code, ...redirect.split(' ')])
  }

  async #make(): Promise<void> {
    const [bridge, sink] = [this.#bridge, this.#sink]
    const hosts = Array.from({ length: this.count - Number(this.ownHost !== undefined) }, (_, index) =>
      this.hostName(index + 1),
    )
    if (this.ownHost !== undefined)
      await this.record.note({ made: 'device', name: this.#linkName(this.ownHost) })
    await this.record.note(
      { made: 'device', name: bridge },
      { made: 'device', name: sink },
      ...hosts.map((name) => ({ made: 'namespace', name }) as const),
    )
    // Disable snooping so that multicast reaches all hosts.
    await ip(`link add ${bridge} type bridge mcast_snooping 0`)
    await ip(`link set ${bridge} up`)
    await ip(`link add ${sink} type veth peer name ${sink}y`)
    for (const end of [sink, `${sink}y`]) await ip(`link set ${end} up`)
    for (let host = 1; host <= this.count; host++)
      await (host === this.ownHost ? this.#makeOwnHost(host) : this.#makeHost(host))
  }

  async #makeOwnHost(host: number): Promise<void> {
    const link = this.#linkName(host)
    await ip(`link add ${link} type veth peer name ${link}o address ${macOf(host)}`)
    await ip(`link set ${link} master ${this.#bridge} up`)
    await ip(`addr add ${this.address(host)}/24 dev ${link}o`)
    await ip(`link set ${link}o up`)
    await command('tc', ['qdisc', 'add', 'dev', link, 'clsact'])
  }

  async #makeHost(host: number): Promise<void> {
    const name = this.hostName(host)
    const link = this.#linkName(host)
    await ip(`netns add ${name}`)
    await ip(`link add ${link} type veth peer name eth0 address ${macOf(host)} netns ${name}`)
    await ip(`link set ${link} master ${this.#bridge} up`)
    await ip(`-n ${name} addr add ${this.address(host)}/24 dev eth0`)
    for (const device of ['lo', 'eth0']) await ip(`-n ${name} link set ${device} up`)
    await ip(`-n ${name} route add 224.0.0.0/4 dev eth0`)
    await command('tc', ['qdisc', 'add', 'dev', link, 'clsact'])
  }
}

/** This machine gets a route to it, so it must differ from its other networks, and from those of concurrent runs. */
function unusedSubnet(): string {
  const used = Object.values(networkInterfaces()).flatMap((addresses = []) =>
    addresses.map(({ address }) => address),
  )
  const subnets = Array.from({ length: 254 }, (_, index) => `10.91.${((process.pid + index) % 254) + 1}`)
  return subnets.find((subnet) => !used.some((address) => address.startsWith(`${subnet}.`))) ?? privateSubnet
}

function macOf(host: number): string {
  return `02:00:00:00:00:${host.toString(16).padStart(2, '0')}`
}

async function ip(args: string): Promise<void> {
  await command('ip', args.split(' '))
}
