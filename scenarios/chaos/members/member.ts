// Entry point of a chaos node process. Reads requests from stdin and logs events to stdout.
import { createInterface } from 'node:readline'
import { joinCluster, foundCluster, makeToken } from '../../../node/trust/cluster-verbs.ts'
import { callDesk } from '../../../node/cluster/call-desk.ts'
import { Driver } from './driver.ts'
import { Fault } from '../../../runtime/fault.ts'
import { fileBeside } from './program-words.ts'
import { ledger } from './ledger.ts'
import { misbehave } from './misdeeds.ts'
import { Payer } from './payer.ts'
import { Racer } from './racer.ts'
import { knowEpochs, lifeVariable, say } from './witnessed.ts'
import { scryptPowerBounds } from '../../../node/trust/seal.ts'
import { seatOf } from '../../../node/cluster/seat.ts'
import { startNode } from '../../../node/start-node.ts'
import { SystemClock } from '../../../node/system-clock.ts'
import { SystemDurableDisk } from '../../../node/system-durable-disk.ts'
import { SystemPathGuard } from '../../../node/trust/path-guard.ts'
import { sprite, stubborn, witness } from './witness.ts'
import type { Cluster } from '../../../node/cluster/cluster.ts'
import type { ClusterOptions } from '../../../node/cluster/cluster-options.ts'
import type { JoinKind } from '../../../node/trust/token-shelf.ts'
import type { Misdeed } from './misdeeds.ts'
import type { Node } from '../../../node/node.ts'
import type { TrustVerbOptions } from '../../../node/trust/cluster-verbs.ts'

/** Startup configuration. */
export interface MemberPlan {
  readonly name: string
  /** The incarnation label used in the log. */
  readonly life: string
  readonly cluster: ClusterOptions
  readonly threads?: number
  /** On first start: create the cluster, or join it with a token. */
  readonly trust?: 'found' | { readonly token: string }
}

/** Workload targets and message interval. */
export interface Drive {
  readonly roots: readonly string[]
  readonly ledgers: readonly string[]
  readonly everyMs: number
}

/** Each request gets an `answer` line with the same number. */
export type MemberOrder =
  | { readonly do: 'token'; readonly addresses: readonly string[]; readonly kind: JoinKind }
  | { readonly do: 'spawn'; readonly root: string; readonly on: string; readonly isDurable?: boolean }
  | ({ readonly do: 'drive' } & Drive)
  /** Reads a ledger's sent and received payments. */
  | { readonly do: 'letters'; readonly ledger: string }
  | { readonly do: 'rest' }
  /** Graceful stop; with `hangs`, an actor blocks it. */
  | { readonly do: 'stop'; readonly hangs: boolean }
  | Misdeed

const passphrase = 'of a run in a namespace'
const statusEveryMs = 100
/** Message rounds per payment. */
const paysEvery = 5
const clock = new SystemClock()
const plan = JSON.parse(process.argv[2] ?? '') as MemberPlan
const trust: TrustVerbOptions = {
  disk: new SystemDurableDisk(),
  guard: new SystemPathGuard(),
  clock,
  passphrase,
  scryptPower: scryptPowerBounds[0],
}

process.on('uncaughtException', (error) => {
  say({ type: 'note', kind: 'broken', why: told(error) })
  process.exit(1)
})
process.env[lifeVariable] = plan.life
await enterTrust()
const node = await startNode({
  name: plan.name,
  load: ['witness', 'ledger', 'saboteur'].map(fileBeside),
  cluster: { ...plan.cluster, passphrase },
  journal: `${plan.cluster.folder}/journal`,
  ...(plan.threads === undefined ? {} : { threads: plan.threads }),
})
node.entities(sprite, { idleMs: 2_000 })
const cluster = node.cluster
if (cluster === undefined) throw new Error('the node is not in a cluster')
const driver = new Driver(node, clock)
const payer = new Payer(node, clock)
const racer = new Racer(node, clock, driver)
watch(node, cluster)
say({ type: 'up', peer: cluster.facts.member(cluster.member)?.peer })
listen(node)

async function enterTrust(): Promise<void> {
  const path = `${plan.cluster.folder}/trust`
  if (plan.trust === 'found') await foundCluster(path, trust)
  else if (plan.trust !== undefined)
    await joinCluster(path, plan.trust.token, { ...trust, call: (token) => callDesk(token, clock) })
}

/** Logs membership changes and reports the status periodically. */
function watch({ runtime }: Node, here: Cluster): void {
  const { agreement } = here
  // With worker threads, only some incarnations would have an epoch.
  if (plan.threads === undefined) knowEpochs((root) => here.facts.home(root)?.epoch)
  const view = (): void => {
    const members = [...here.facts.members()].map(({ number, name, status }) => [number, name, status])
    say({ type: 'view', view: agreement.directory.index, members })
  }
  agreement.directory.watch((change) => {
    if (change.type.startsWith('member-')) view()
  }, view)
  runtime.host.events.follow(({ kind, subject, detail }) => {
    if (!kind.startsWith('node-') && kind !== 'council-stopped' && kind !== 'failed') return
    say({ type: 'note', kind, why: `${subject.path}${detail instanceof Error ? `: ${told(detail)}` : ''}` })
  })
  const status = (): void => {
    const members = [...here.facts.members()]
    const leader = members.find(({ peer }) => seatOf(peer) === agreement.council.leader)?.name
    const up = members.filter((one) => one.status === 'up').map(({ name }) => name)
    const homes = [...here.facts.homes()].map(({ top, member }) => [top, here.facts.member(member)?.name])
    const ways = [...here.company.peers.talks].map(({ peer, line: { session } }) => [
      peer,
      session.stream?.way,
      session.stream?.address,
    ])
    say({ type: 'status', mayAct: here.mayAct, leader, up: up.toSorted(), homes, ways })
    clock.alarm(clock.now() + statusEveryMs, status)
  }
  status()
}

function listen(own: Node): void {
  const lines = createInterface({ input: process.stdin })
  lines.on('line', (line) => {
    const { number, ...order } = JSON.parse(line) as MemberOrder & { readonly number: number }
    obey(order as MemberOrder, own).then(
      (value) => say({ type: 'answer', number, value }),
      (error: unknown) => say({ type: 'answer', number, failure: told(error) }),
    )
  })
  // Exit with the parent process.
  lines.on('close', () => process.exit(0))
}

async function obey(order: MemberOrder, own: Node): Promise<unknown> {
  switch (order.do) {
    case 'token':
      return await makeToken(`${plan.cluster.folder}/trust`, { ...trust, ...order })
    case 'spawn': {
      const options = { name: order.root, place: { node: order.on }, onNodeLoss: 'rehome' } as const
      await (order.isDurable === true ? own.spawn(ledger, options) : own.spawn(witness, options))
      return undefined
    }
    case 'drive':
      driver.start(order.roots, order.everyMs)
      payer.start(order.ledgers, order.everyMs * paysEvery)
      if (order.ledgers.length > 0) racer.start()
      return undefined
    case 'rest':
      return await Promise.all([racer.stop().then(() => driver.stop()), payer.stop()])
    case 'letters':
      return await own.find(order.ledger)?.ask('letters')
    case 'stop':
      if (order.hangs) await own.spawn(stubborn)
      await own.stop()
      process.exit(0)
    default:
      return await misbehave(order, own)
  }
}

function told(error: unknown): string {
  if (Fault.is(error))
    return `${error.code}: ${error.message}${error.cause === undefined ? '' : ` (${told(error.cause)})`}`
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
