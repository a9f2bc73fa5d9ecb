// The cluster under test: one node process per host, each sending to all roots.
import { join } from 'node:path'
import { ConditionWaiter } from './condition-waiter.ts'
import { inOrder } from '../../testing/history/run-log.ts'
import { machineMs } from './machine-clock.ts'
import { MemberProcess } from './member-process.ts'
import type { ClusterOptions } from '../../../node/cluster/cluster-options.ts'
import type { RunDatabase } from '../hosts/run-database.ts'
import type { Testbed } from '../hosts/testbed.ts'
import type { JoinKind } from '../../../node/cluster/trust/join/token-store.ts'
import type { PaymentLog } from './ledger.ts'
import type { MemberRequest, MemberPlan } from './member.ts'
import type { RunEvent, RunLine, RunLog } from '../../testing/history/run-log.ts'

/** Allows for an overloaded machine. */
const startMs = 90_000
/** Enough that every node owns some. */
const ledgerEntities = 16
const convergencePollMs = 100
const zoneCount = 3

export interface Convergence {
  readonly isReached: boolean
  readonly afterMs: number
  /** Problems that remained. */
  readonly lacks: readonly string[]
}

export interface ChaosClusterOptions extends Pick<MemberPlan, 'workload'> {
  /** Message interval per node and root. */
  readonly driveEveryMs?: number
  readonly threads?: number
  /** Whether the nodes get the label `zone`. */
  readonly hasZones?: boolean
  /** The nodes use this database instead of their disks. */
  readonly database?: RunDatabase | undefined
}

type LedgerContents = PaymentLog & { readonly by: string }
type MemberConfig = Omit<MemberPlan, 'life'>

export class ChaosCluster implements AsyncDisposable {
  readonly testbed: Testbed
  readonly waiter: ConditionWaiter = new ConditionWaiter()
  readonly roots: string[] = []
  /** Durable roots and entities that pay each other. */
  readonly ledgers: string[] = []
  readonly running: Map<string, MemberProcess> = new Map()
  readonly #options: ChaosClusterOptions
  readonly #configs = new Map<string, { readonly host: number; readonly sketch: MemberConfig }>()
  readonly #processes: MemberProcess[] = []
  readonly #own: RunLine[] = []

  constructor(testbed: Testbed, options: ChaosClusterOptions = {}) {
    this.testbed = testbed
    this.#options = options
  }

  get database(): RunDatabase | undefined {
    return this.#options.database
  }

  /** Whether the nodes also run an app's or a scenario's actors. */
  get hasApp(): boolean {
    return this.#options.workload !== undefined
  }

  /** All expected members, running or not. */
  get names(): string[] {
    return [...this.#configs.keys()].toSorted()
  }

  /** The merged log of all processes. */
  get log(): RunLog {
    return inOrder([...this.#own, ...this.#processes.flatMap(({ lines }) => lines)])
  }

  member(name: string): MemberProcess {
    const found = this.running.get(name)
    if (found === undefined) throw new Error(`${name} is not running`)
    return found
  }

  hostOf(name: string): number {
    return this.#configs.get(name)?.host ?? 0
  }

  /** The running nodes in the zone of this one, which is among them. */
  zoneMembersOf(name: string): string[] {
    return [...this.running.keys()].filter((one) => zoneOf(this.hostOf(one)) === zoneOf(this.hostOf(name)))
  }

  /** Logs an event of the controller. */
  note(event: RunEvent, node = 'run'): void {
    this.#own.push({ atMs: machineMs(), node, ...event })
  }

  /** Starts a new node. The first one creates the cluster; the others join with a token. */
  async start(
    name: string,
    host: number,
    { kind = 'trusted', ...options }: Partial<ClusterOptions> & { readonly kind?: JoinKind } = {},
  ): Promise<MemberProcess> {
    const [first] = this.running.values()
    const token =
      first === undefined || this.database !== undefined ? undefined : await this.tokenFrom(first, kind)
    const seeds = [...this.running.values()].map((one) => this.addressOf(one)).slice(0, 2)
    const cluster = {
      folder: join(this.testbed.record.folder, name),
      ...(kind === 'local' ? {} : { listen: [this.listenAddress(host)] }),
      seeds,
      ...(this.#options.hasZones === true && { labels: [`zone=${zoneOf(host)}`] }),
      ...options,
    }
    const { threads, workload } = this.#options
    const sketch = {
      name,
      cluster,
      workload,
      databaseRoute: this.testbed.databaseRelay?.routeOf(host),
      ...(threads === undefined || threads === 0 ? {} : { threads }),
      ...(this.database && { store: this.database.store }),
    }
    this.#configs.set(name, { host, sketch })
    if (this.database !== undefined) return await this.#begin(host, sketch)
    return await this.#begin(host, { ...sketch, trust: token === undefined ? 'found' : { token } })
  }

  addressOf({ host, peer }: MemberProcess): string {
    return `${this.listenAddress(host)}${peer === '' ? '' : `/p2p/${peer}`}`
  }

  /** Restarts a node with its existing keys. */
  async restart(
    name: string,
    changes: Pick<MemberPlan, 'isUpgraded' | 'isSecondRelease'> = {},
  ): Promise<MemberProcess> {
    const known = this.#configs.get(name)
    if (known === undefined) throw new Error(`${name} never ran`)
    const member = await this.#begin(known.host, { ...known.sketch, ...changes })
    await member.ask(this.#drive())
    return member
  }

  async kill(name: string): Promise<void> {
    await this.member(name).kill()
  }

  /** Kills a node permanently. */
  async remove(name: string): Promise<void> {
    this.#configs.delete(name)
    await this.kill(name)
  }

  /** Stops the workload and waits for pending asks. */
  async stopWorkload(): Promise<void> {
    // A receiver's log line may arrive after the sender's response; the second round flushes those lines.
    for (let time = 0; time < 2; time++) await this.#each({ do: 'rest' })
  }

  /** Spawns `each` roots per node and starts sending to them from all nodes. */
  async populate(each: number, names: readonly string[] = [...this.running.keys()]): Promise<void> {
    for (const name of names) {
      const { host } = this.member(name)
      for (let index = 1; index <= each; index++) await this.#spawn(`root-${host}-${index}`, name)
    }
    await this.#each(this.#drive())
  }

  /** Spawns one ledger per node and starts the payment, name race and entity workloads. */
  async startLedgers(): Promise<void> {
    this.roots.push('chaos-sprite/one', 'chaos-sprite/two')
    for (let key = 1; key <= ledgerEntities; key++) this.ledgers.push(`chaos-ledger/e${key}`)
    for (const [name, member] of this.running) {
      const root = `ledger-${member.host}`
      await member.ask({ do: 'spawn', root, on: name, isDurable: true })
      this.ledgers.push(root)
    }
    await this.#each(this.#drive())
  }

  /**
   * Waits until all ledgers respond and all payments are delivered, then logs their contents.
   * @returns the unresponsive ledgers
   */
  async audit(ms: number): Promise<readonly string[]> {
    const untilMs = machineMs() + ms
    let found = await this.#readLedgers()
    while (!(found.length === this.ledgers.length && allDelivered(found)) && this.#mayWait(untilMs)) {
      await this.waiter.sleep(500)
      found = await this.#readLedgers()
    }
    for (const letters of found) this.note({ type: 'letters', ...letters })
    return this.ledgers.filter((ledger) => !found.some(({ by }) => by === ledger))
  }

  /** Empty if every node sees all members up, holds a lease, and has a reply from every root since `sinceMs`. */
  lacks(sinceMs: number): string[] {
    const { names } = this
    return names.flatMap((name) => {
      const member = this.running.get(name)
      const { status } = member ?? {}
      if (member === undefined || status === undefined || status.atMs < sinceMs)
        return `${name} has not reported its status`
      if (status.up.join() !== names.join()) return `${name} sees ${status.up.join() || 'no nodes'}`
      if (!status.mayAct) return `${name} has no lease`
      const answered = rootsAnswered(member.lines, sinceMs)
      const silent = this.roots.filter((root) => !answered.has(root))
      return silent.length > 0 ? `${name} has no answer from ${silent.join(' ')}` : []
    })
  }

  /**
   * It polls, because each check reads all lines since `sinceMs`. A check after every chunk of output would delay the
   * reading of the nodes' pipes, and a node stalls while its pipe is full.
   */
  async converge(sinceMs: number, ms: number): Promise<Convergence> {
    const untilMs = machineMs() + ms
    let lacks = this.lacks(sinceMs)
    while (lacks.length > 0 && this.#mayWait(untilMs)) {
      await this.waiter.sleep(Math.min(convergencePollMs, untilMs - machineMs()))
      lacks = this.lacks(sinceMs)
    }
    const isReached = lacks.length === 0
    if (!isReached) lacks.push(...this.running.values().flatMap((member) => stallsOf(member, sinceMs)))
    return { isReached, afterMs: machineMs() - sinceMs, lacks }
  }

  /** The leader reported by most nodes, if any. */
  get leader(): string | undefined {
    const said = [...this.running.values()].flatMap(({ status }) => status?.leader ?? [])
    const counts = Object.entries(Object.groupBy(said, (name) => name))
    return counts.toSorted(([, a = []], [, b = []]) => b.length - a.length)[0]?.[0]
  }

  /** Also ends every wait, and refuses to start further nodes. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.waiter.close()
    for (const member of this.running.values()) {
      member.signal('SIGCONT')
      await member.kill()
    }
  }

  listenAddress(host: number): string {
    return `/ip4/${this.testbed.address(host)}/tcp/${this.testbed.port(host)}`
  }

  #mayWait(untilMs: number): boolean {
    return !this.waiter.isClosed && machineMs() < untilMs
  }

  #drive(): MemberRequest {
    return {
      do: 'drive',
      roots: this.roots,
      ledgers: this.ledgers,
      everyMs: this.#options.driveEveryMs ?? 40,
    }
  }

  async #spawn(root: string, on: string): Promise<void> {
    await this.member(on).ask({ do: 'spawn', root, on })
    this.roots.push(root)
  }

  async #begin(host: number, sketch: MemberConfig): Promise<MemberProcess> {
    const { name } = sketch
    if (this.waiter.isClosed) throw new Error(`${name} cannot start, because the run has ended`)
    const life = `${name}.${this.#processes.filter((one) => one.name === name).length + 1}`
    const member = new MemberProcess(this.testbed, host, { ...sketch, life }, this.waiter.notify)
    this.running.set(name, member)
    this.#processes.push(member)
    void member.ended.then(() => {
      if (!member.isExitExpected)
        this.note({ type: 'note', kind: 'node-fell', why: member.stderr.trim() }, life)
      this.note({ type: 'gone' }, life)
      if (this.running.get(name) === member) this.running.delete(name)
    })
    const isUp = await this.waiter.until(() => member.isUp || member.isOver, startMs)
    if (isUp && !member.isOver) return member
    const broken = member.lines.flatMap((line) => (line.type === 'note' ? [line.why ?? line.kind] : []))
    // Free the port and folder for the next process.
    await member.kill()
    throw new Error(`${name} is not up: ${broken.join(' ')} ${member.stderr}`)
  }

  async #readLedgers(): Promise<LedgerContents[]> {
    const [first] = this.running.values()
    const read = this.ledgers.map(async (ledger) => {
      const letters = await first?.ask({ do: 'letters', ledger }).catch(() => undefined)
      return letters === undefined ? [] : [{ by: ledger, ...(letters as PaymentLog) }]
    })
    return (await Promise.all(read)).flat()
  }

  async tokenFrom(first: MemberProcess, kind: JoinKind): Promise<string> {
    return (await first.ask({ do: 'token', addresses: [this.listenAddress(first.host)], kind })) as string
  }

  async #each(order: MemberRequest): Promise<void> {
    await Promise.all([...this.running.values()].map((member) => member.ask(order)))
  }
}

function zoneOf(host: number): number {
  return host % zoneCount
}

/** On an overloaded machine, nodes go on losing their leases after the last injected fault. */
function stallsOf({ name, lines }: MemberProcess, sinceMs: number): string[] {
  const stallsMs = lines.flatMap((line) =>
    line.type === 'note' && line.kind === 'node-still' && line.atMs - Number(line.why) >= sinceMs
      ? Number(line.why)
      : [],
  )
  if (stallsMs.length === 0) return []
  return [`${name} stalled meanwhile for up to ${Math.max(...stallsMs)} ms, so the machine may be overloaded`]
}

function rootsAnswered(lines: readonly RunLine[], sinceMs: number): Set<string> {
  const replied = new Set<unknown>()
  const answered = new Set<string>()
  // Scan backwards: only recent lines matter.
  for (let index = lines.length - 1; index >= 0; index--) {
    const line = lines[index]
    if (line === undefined || line.atMs < sinceMs) break
    if (line.type === 'answered' && line.how === 'reply') replied.add(line.id)
    if (line.type === 'sent' && replied.has(line.id)) answered.add(line.to)
  }
  return answered
}

function allDelivered(found: readonly LedgerContents[]): boolean {
  const taken = new Set(found.flatMap((letters) => letters.taken))
  return found.every(({ sent }) => sent.every(({ id }) => taken.has(id)))
}
