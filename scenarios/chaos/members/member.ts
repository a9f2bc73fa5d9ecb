// Entry point of a chaos node process. Reads requests from stdin and logs events to stdout.
import { createInterface } from 'node:readline'
import { foundCluster, makeToken } from '../../../node/cluster/trust/trust-commands.ts'
import { sickMemberOf } from '../../../runtime/cluster/state/sick-member.ts'
import { secondReleaseVariable } from '../../testing/app/roll-release.ts'
import { MessageWorkload } from './message-workload.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { siblingModuleUrl } from './program-args.ts'
import { ledger } from './ledger.ts'
import { injectLoad } from './load-injection.ts'
import { findLedger, PaymentWorkload } from './payment-workload.ts'
import { NameRaceWorkload } from './name-race-workload.ts'
import { setEpochSource, incarnationVariable, logEvent } from './member-log.ts'
import { voterIdOf } from '../../../node/cluster/consensus/voter-id.ts'
import { startNode } from '../../../node/start-node.ts'
import { preventExitDeadlock } from '../../../node/platform/system/garbage-collector.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { recordingEntity, hangingActor, recordingActor } from './recording-actors.ts'
import { connectThroughRelay } from '../hosts/database-relay.ts'
import { logAppEvents } from './app-events.ts'
import { joinRun, runPassphrase, runTrust } from './run-trust.ts'
import type { RelayRoute } from '../hosts/database-relay.ts'
import type { Cluster } from '../../../node/cluster/cluster.ts'
import type { ClusterOptions } from '../../../node/cluster/cluster-options.ts'
import type { JoinKind } from '../../../node/cluster/trust/join/token-store.ts'
import type { LoadRequest } from './load-injection.ts'
import type { Node } from '../../../node/node.ts'

/** Startup configuration. */
export interface MemberPlan {
  readonly name: string
  /** The incarnation label used in the log. */
  readonly life: string
  readonly cluster: ClusterOptions
  /** Replaces the embedded council and the journal. */
  readonly store?: { readonly url: string; readonly secret: string }
  readonly databaseRoute?: RelayRoute | undefined
  readonly threads?: number
  /** Paths of apps that add a workload, their configuration, and further modules to load. */
  readonly workload?:
    | {
        readonly apps: readonly string[]
        readonly config: Record<string, unknown>
        readonly load?: readonly string[]
      }
    | undefined
  /** Whether it runs version 2 of the volatile entity type. */
  readonly isUpgraded?: boolean
  /** Whether it runs the `badRelease` of the app under test. */
  readonly isSecondRelease?: boolean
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
export type MemberRequest =
  | { readonly do: 'token'; readonly addresses: readonly string[]; readonly kind: JoinKind }
  | { readonly do: 'spawn'; readonly root: string; readonly on: string; readonly isDurable?: boolean }
  | ({ readonly do: 'drive' } & Drive)
  /** Reads a ledger's sent and received payments. */
  | { readonly do: 'letters'; readonly ledger: string }
  | { readonly do: 'rest' }
  | { readonly do: 'reroute'; readonly to: string; readonly via: readonly string[] }
  /** Graceful stop; with `hangs`, an actor blocks it. */
  | { readonly do: 'stop'; readonly hangs: boolean }
  | LoadRequest

const statusEveryMs = 100
/** Message rounds per payment. */
const paysEvery = 5
const clock = new SystemClock()
const plan = JSON.parse(process.argv[2] ?? '') as MemberPlan
const trust = runTrust(clock)

preventExitDeadlock()
process.on('uncaughtException', (error) => {
  logEvent({ type: 'note', kind: 'broken', why: describeError(error) })
  process.exit(1)
})
process.env[incarnationVariable] = plan.life
if (plan.isSecondRelease === true) process.env[secondReleaseVariable] = 'yes'
if (plan.databaseRoute !== undefined) connectThroughRelay(plan.databaseRoute)
await setUpTrust()
const node = await startNode({
  name: plan.name,
  ...plan.workload,
  load: [
    ...['recording-actors', 'ledger', 'thread-crasher'].map(siblingModuleUrl),
    ...(plan.workload?.load ?? []),
  ],
  ...(plan.store === undefined
    ? { cluster: { ...plan.cluster, passphrase: runPassphrase }, journal: `${plan.cluster.folder}/journal` }
    : { store: { ...plan.store, listen: plan.cluster.listen ?? [] } }),
  ...(plan.threads === undefined ? {} : { threads: plan.threads }),
})
node.entities(recordingEntity, { idleMs: 2_000 })
node.entities(ledger, { idleMs: 2_000 })
const cluster = node.cluster
if (cluster === undefined) throw new Error('the node is not in a cluster')
const driver = new MessageWorkload(node, clock)
const payer = new PaymentWorkload(node, clock)
const racer = new NameRaceWorkload(node, clock, driver)
watch(node, cluster)
if (plan.workload !== undefined) logAppEvents(node)
logEvent({ type: 'up', peer: cluster.facts.member(cluster.member)?.peer })
listen(node)
void cluster.failed.then((fault) => {
  if (fault.code !== 'store-rolled-back') return
  logEvent({ type: 'note', kind: fault.code, why: fault.message })
  process.exit(1)
})

async function setUpTrust(): Promise<void> {
  const path = `${plan.cluster.folder}/trust`
  if (plan.trust === 'found') await foundCluster(path, trust)
  else if (plan.trust !== undefined) await joinRun(plan.cluster.folder, plan.trust.token, clock)
}

/** Logs membership changes and reports the status periodically. */
function watch({ runtime }: Node, here: Cluster): void {
  const { councilClient } = here
  // With worker threads, only some incarnations would have an epoch.
  if (plan.threads === undefined) setEpochSource((root) => here.facts.home(root)?.epoch)
  const view = (): void => {
    const members = [...here.facts.members()].map(({ number, name, status }) => [number, name, status])
    logEvent({ type: 'view', view: councilClient.directory.index, members })
  }
  councilClient.directory.watch((change) => {
    if (change.type.startsWith('member-')) view()
  }, view)
  runtime.host.events.follow(({ kind, subject, detail }) => {
    if (!kind.startsWith('node-') && kind !== 'council-stopped' && kind !== 'failed') return
    logEvent({
      type: 'note',
      kind,
      why: `${subject.path}${detail instanceof Error ? `: ${describeError(detail)}` : ''}`,
    })
  })
  const status = (): void => {
    const members = [...here.facts.members()]
    const leader = members.find(({ peer }) => voterIdOf(peer) === councilClient.council.leader)?.name
    const up = members
      .filter((one) => one.status === 'up' || one.number === sickMemberOf(here.facts))
      .map(({ name }) => name)
    const homes = [...here.facts.homes()].map(({ top, member }) => [top, here.facts.member(member)?.name])
    const ways = [...here.peerNetwork.peers.connections].map(({ peer, line: { session } }) => [
      peer,
      session.stream?.way,
      session.stream?.address,
    ])
    logEvent({ type: 'status', mayAct: here.mayAct, leader, up: up.toSorted(), homes, ways })
    clock.alarm(clock.now() + statusEveryMs, status)
  }
  status()
}

function listen(own: Node): void {
  const lines = createInterface({ input: process.stdin })
  lines.on('line', (line) => {
    const { number, ...request } = JSON.parse(line) as MemberRequest & { readonly number: number }
    handleRequest(request as MemberRequest, own).then(
      (value) => logEvent({ type: 'answer', number, value }),
      (error: unknown) => logEvent({ type: 'answer', number, failure: describeError(error) }),
    )
  })
  // Exit with the parent process.
  lines.on('close', () => process.exit(0))
}

async function handleRequest(request: MemberRequest, own: Node): Promise<unknown> {
  switch (request.do) {
    case 'token':
      return await makeToken(`${plan.cluster.folder}/trust`, { ...trust, ...request })
    case 'spawn': {
      const options = { name: request.root, place: { node: request.on }, onNodeLoss: 'rehome' } as const
      await (request.isDurable === true ? own.spawn(ledger, options) : own.spawn(recordingActor, options))
      return undefined
    }
    case 'drive':
      driver.start(request.roots, request.everyMs)
      payer.start(request.ledgers, request.everyMs * paysEvery)
      if (request.ledgers.length > 0) racer.start()
      return undefined
    case 'rest':
      return await Promise.all([racer.stop().then(() => driver.stop()), payer.stop()])
    case 'reroute': {
      const peerOf = (name: string): string => own.cluster?.facts.memberByName(name)?.peer ?? name
      return await own.cluster?.peerNetwork.mesh.reroute(peerOf(request.to), request.via.map(peerOf), 1)
    }
    case 'letters':
      return await findLedger(own, request.ledger).ask('letters')
    case 'stop':
      if (request.hangs) await own.spawn(hangingActor)
      await own.stop()
      process.exit(0)
    default:
      return await injectLoad(request, own)
  }
}

function describeError(error: unknown): string {
  if (Fault.is(error))
    return `${error.code}: ${error.message}${error.cause === undefined ? '' : ` (${describeError(error.cause)})`}`
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
