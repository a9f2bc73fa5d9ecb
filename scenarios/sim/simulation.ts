// One simulated cluster run on virtual time: inject faults, heal them, and check recovery.
import { Bug } from '../../runtime/base/invariant.ts'
import { crc32 } from 'node:zlib'
import { runFinalAudit } from './final-audit.ts'
import { ReplicaChecker } from './replica-checker.ts'
import { isHealthy, describeCluster } from './health.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { judgeRun } from '../testing/judge-run.ts'
import { sickKinds } from './injected-fault.ts'
import type { InjectedFault } from './injected-fault.ts'
import { Nemesis } from './nemesis.ts'
import { OwnershipChecker } from './ownership-checker.ts'
import { installDeterminismGuard } from './determinism-guard.ts'
import { RunRecorder } from './run-recorder.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { runLineText } from '../testing/history/run-log.ts'
import { alwaysVisit, neverVisit } from '../../node/hosting/visits/visit-policy.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { TestCluster } from '../testing/test-cluster.ts'
import { MarginChecker } from './margin-checker.ts'
import { hasFloor } from '../../runtime/cluster/state/replicas/redundancy.ts'
import { pause } from '../../runtime/time/pause.ts'
import type { ClusterNode, ClusterNodeOptions, ClusterProcess } from '../testing/test-cluster.ts'
import type { Judgement } from '../testing/judge-run.ts'
import type { LocalRef } from '../../runtime/messaging/ref.ts'
import type { Plan } from './plan.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { RunLog } from '../testing/history/run-log.ts'
import type { Arena, Story } from './workloads/story.ts'

/** Convergence timeout, at startup and after healing. */
const convergenceTimeoutMs = 90_000
/** A partitioned node may still lose its lease and be removed this long after healing. */
const aftermathMs = 12_000
/** While a quorum and a current copy exist, every entity accepts a write again within this time after a node fails. */
export const recoveryMsMax = 20_000
/** How much longer writes may take once the others have taken over from a slow node. */
const timelyMs = 1_000
/** A node with a more recent pause does not count as a healthy peer. */
const symptomsKeptMs = 61_000
/** Covers the doubled probation of a node that was sick before. */
const probationsMs = 300_000
/** Interval between comparisons of the state replicas. */
const checkIntervalMs = 100
/** Retry delay after a failed node start. */
const restartMs = 200
/** Maximum latency of an ask to a moving root, in worst-case one-way network delays. */
export const blackoutWaysMax = 32
/** How late an ask may end by its node's clock. */
const askTickMs = 1

/** The result of a run. */
export interface Outcome {
  readonly plan: Plan
  /** Violations; empty on success. */
  readonly flaws: readonly string[]
  /** Those of the violations that no app can cause. */
  readonly brokenGuarantees?: readonly string[]
  readonly judgements: readonly Judgement[]
  readonly log: RunLog
  /** A hash of all events in order, for determinism checks. */
  readonly digest: string
  readonly simulatedMs: number
  /** Alarms and event loop turns executed. */
  readonly turns: number
}

/** Deterministic for a given plan and story. */
export async function runSimulation(plan: Plan, story: Story): Promise<Outcome> {
  const simulation = new Simulation(plan, story)
  let uninstall: (() => void) | undefined
  let refusal: Fault | undefined
  try {
    await simulation.load()
    uninstall = installDeterminismGuard((what) => simulation.flaw(what), story.substitutes?.(simulation))
    await simulation.run()
  } catch (error) {
    // No seed can start such an app.
    if (error instanceof Fault && error.code === 'app-invalid') refusal = error
    simulation.flaw(error instanceof Error ? String(error.stack) : String(error))
  }
  const outcome = await simulation.close().finally(uninstall)
  // Test runners print only the message.
  if (refusal !== undefined) throw new TypeError(`${refusal.message}\n${refusal.hint}`, { cause: refusal })
  return outcome
}

class Simulation implements Arena {
  readonly cluster: TestCluster
  readonly recorder: RunRecorder
  readonly random: Random
  isCalm = false
  readonly plan: Plan
  readonly #story: Story
  readonly #nemesis: Nemesis
  readonly #replicas = new ReplicaChecker()
  readonly #ownership: OwnershipChecker
  readonly #margin: MarginChecker | undefined
  readonly #violations: string[] = []
  readonly #brokenGuarantees: string[] = []

  constructor(plan: Plan, story: Story) {
    this.plan = plan
    this.#story = story
    this.random = seededRandom(`story ${plan.seed}`)
    if (plan.checksMargin === true) this.#margin = new MarginChecker((what) => this.brokenGuarantee(what))
    this.cluster = new TestCluster({
      seed: plan.seed,
      shape: plan.shape,
      shapeOf: (from, to) => plan.ways.get(`${from} ${to}`),
      speedOf: (name) => plan.speeds[plan.nodes.indexOf(name)],
      journal: plan.journal,
      ...(story.store && { store: story.store }),
      opened: (process, runtime) => {
        const { label } = process
        this.recorder.follow(label, runtime, (path) => epochOf(process, path))
        this.recorder.followLives(label, runtime)
      },
      recorded: (node, own) => {
        // One node's requests do not explain the contents of a shared database.
        if (story.store !== undefined) return own
        const journal = story.recorded?.(node, own) ?? own
        return this.recorder.inFrontOf(node, this.#margin?.followDisk(node, journal) ?? journal)
      },
    })
    this.recorder = new RunRecorder(() => this.cluster.clock.now())
    this.#ownership = new OwnershipChecker(this.cluster, (what) => this.brokenGuarantee(what))
    this.#nemesis = new Nemesis({
      cluster: this.cluster,
      names: plan.nodes,
      recorder: this.recorder,
      restart: (name) => void this.#restart(name),
    })
  }

  get able(): readonly ClusterNode[] {
    return this.cluster.running.filter(({ name }) => !this.#nemesis.frozen.has(name))
  }

  get faults(): Arena['faults'] {
    return this.#nemesis
  }

  get troubles(): Arena['troubles'] {
    return Array.from(this.#nemesis.outside, ({ kind }) => kind)
  }

  sleep(ms: number): Promise<void> {
    return pause(this.cluster.clock, ms)
  }

  ref(path: string): LocalRef {
    const { able } = this
    const by = able[this.random.integer(Math.max(1, able.length))] ?? this.cluster.running[0]
    if (by !== undefined) return refAt(by.node.runtime.host, path)
    throw new Fault('node-lost', `Cannot reach "${path}": no node runs`, {
      hint: 'Retry; killed nodes are restarted.',
    })
  }

  flaw(what: string): void {
    this.#violations.push(what)
  }

  brokenGuarantee(what: string): void {
    this.flaw(what)
    this.#brokenGuarantees.push(what)
  }

  /** Imports happen before the determinism guard is installed. */
  async load(): Promise<void> {
    const { load, newer = load } = this.#story
    await this.cluster.load(load)
    await this.cluster.load(newer)
  }

  async run(): Promise<void> {
    const { cluster } = this
    const { nodes, troubleMs, mishaps } = this.plan
    const { load, overtimeMs } = this.#story
    // Sequential, because the first node creates the cluster.
    for (const name of nodes) this.#prepare(await cluster.start(name, this.#optionsOf(name, load)))
    await this.#awaitHealthy('at the start')
    if (this.#margin !== undefined)
      await cluster.until(() => cluster.running.every((one) => hasFloor(one.cluster.facts)))
    await cluster.through(this.#story.begin?.(this) ?? Promise.resolve())
    const playing = this.#story.play(this)
    // Awaited below, after healing.
    playing.catch(() => undefined)
    this.#nemesis.begin(mishaps)
    for (let ms = 0; ms < troubleMs; ms += checkIntervalMs) await this.#advanceAndCheck(checkIntervalMs)
    this.isCalm = true
    this.#nemesis.healAll()
    await this.#advanceAndCheck(aftermathMs)
    await cluster.through(playing, overtimeMs)
    // After the story, which can repeat a fault.
    const releaseProblem = this.#nemesis.rolledBack && (await cluster.through(this.#nemesis.rolledBack))
    if (releaseProblem !== undefined) this.flaw(releaseProblem)
    await this.#awaitHealthy('after healing')
    await this.#checkLiveness()
    await cluster.through(this.#story.check?.(this) ?? Promise.resolve(), overtimeMs)
    await this.#advanceAndCheck(0)
    for (const what of await cluster.through(runFinalAudit(cluster, this.recorder)))
      this.brokenGuarantee(what)
    this.recorder.add('run', { type: 'quiet' })
  }

  async close(): Promise<Outcome> {
    const { cluster, recorder } = this
    const shutdownAt = recorder.log.length
    await cluster[Symbol.asyncDispose]().catch((error: unknown) =>
      this.flaw(`shutdown failed: ${String(error)}`),
    )
    for (const thrown of cluster.thrown)
      this.flaw(`thrown: ${String((thrown as Error | undefined)?.stack ?? thrown)}`)
    // A run that has thrown has no `quiet` line, without which its shutdown would look like the removal of healthy nodes.
    const isWhole = recorder.log.some(({ type }) => type === 'quiet')
    const judged = recorder.log.filter(({ type }, index) => isWhole || index < shutdownAt || type !== 'view')
    const judgements = judgeRun(judged, { askTickMs, blackoutMsMax: this.#blackoutMsMax })
    for (const { checker, verdict } of judgements)
      if (verdict.holds === false) this.brokenGuarantee(`${checker}: ${verdict.reason}`)
    const { turns, digest } = cluster.clock
    const sum = recorder.log.reduce((before, line) => crc32(runLineText(line), before), 0)
    return {
      plan: this.plan,
      flaws: this.#violations,
      brokenGuarantees: this.#brokenGuarantees,
      judgements,
      log: recorder.log,
      digest: [digest, sum].map((word) => (word >>> 0).toString(16).padStart(8, '0')).join(''),
      simulatedMs: cluster.clock.now(),
      turns,
    }
  }

  /** One node fails and nobody repairs it: the others must serve everything. Then it must return by itself. */
  async #checkLiveness(): Promise<void> {
    const { outage } = this.plan
    if (outage === undefined || this.#story.probe === undefined) return
    if (sickKinds.some((kind) => kind === outage.kind)) return await this.#checkAvailability(outage)
    const victim = this.#nemesis.beginOutage(outage)
    if (victim === undefined) return
    const untilMs = this.cluster.clock.now() + recoveryMsMax
    const healthy = this.cluster.running.filter(({ name }) => name !== victim)
    const silent = await this.cluster.through(this.#story.probe(this, healthy, untilMs))
    if (silent.length > 0)
      this.flaw(
        `C-LIVE: ${recoveryMsMax} ms into ${outage.kind} on ${victim}, no answer from ${silent.join(', ')}`,
      )
    this.#nemesis.healAll()
    await this.#advanceAndCheck(aftermathMs)
    await this.#awaitHealthy(`after ${outage.kind} on ${victim}`)
  }

  /** One node stays slow: soon the others must write as fast as before. Then it must take work again by itself. */
  async #checkAvailability(outage: InjectedFault): Promise<void> {
    const { cluster, plan } = this
    if (this.#nemesis.finishRollout(outage)) {
      await this.#advanceAndCheck(aftermathMs)
      await this.#awaitHealthy('after the rollout')
    }
    const isWell = (): boolean =>
      cluster.running.every(
        ({ cluster: { health, selfDrain }, clock }) =>
          health.status === 'ok' && clock.now() - selfDrain.meter.lastSymptomMs > symptomsKeptMs,
      )
    const healthy = cluster.running.filter(({ name }) => name !== plan.nodes[outage.whom % plan.nodes.length])
    const timeProbe = async (): Promise<number> => {
      const sinceMs = cluster.clock.now()
      await cluster.through(Promise.resolve(this.#story.probe?.(this, healthy, sinceMs + recoveryMsMax)))
      return cluster.clock.now() - sinceMs
    }
    await cluster.until(isWell, probationsMs)
    await this.#advanceAndCheck(aftermathMs)
    const usualMs = await timeProbe()
    const victim = this.#nemesis.beginOutage(outage)
    if (victim === undefined) return
    for (const untilMs = cluster.clock.now() + recoveryMsMax; cluster.clock.now() < untilMs;)
      await timeProbe()
    const lateMs = Math.max(await timeProbe(), await timeProbe()) - usualMs
    if (lateMs > timelyMs)
      this.flaw(
        `C-LIVE: ${recoveryMsMax} ms into ${outage.kind} on ${victim}, writes take ${lateMs} ms longer`,
      )
    this.#nemesis.healAll()
    await cluster.until(isWell, probationsMs)
    await this.#awaitHealthy(`after ${outage.kind} on ${victim}`)
  }

  get #blackoutMsMax(): number {
    const { shape, ways } = this.plan
    const msMax = [shape, ...ways.values()].map(({ latencyMs = 0, jitterMs = 0 }) => latencyMs + jitterMs)
    return blackoutWaysMax * Math.max(...msMax) + (this.#story.patienceMs ?? 0)
  }

  async #advanceAndCheck(ms: number): Promise<void> {
    await this.cluster.advance(ms)
    for (const what of this.#replicas.compare(this.cluster)) this.brokenGuarantee(what)
  }

  async #awaitHealthy(when: string): Promise<void> {
    const { cluster } = this
    try {
      await cluster.until(
        () => isHealthy(cluster, (this.#story.members ?? this.plan.nodes).length),
        convergenceTimeoutMs,
      )
    } catch {
      throw new Error(
        `the cluster did not converge within ${convergenceTimeoutMs} ms ${when}: ${describeCluster(cluster)}`,
      )
    }
  }

  #prepare(node: ClusterNode): void {
    this.recorder.followViews(node.label, node.cluster)
    this.recorder.followHomes(node.label, node.cluster)
    this.#ownership.follow(node)
    this.#margin?.follow(node)
    if (this.#story.members === undefined) this.#nemesis.supervise(node)
    // The restart would hide a broken invariant.
    void node.cluster.failed.then((fault) => {
      for (let cause: unknown = fault; cause instanceof Error; cause = cause.cause)
        if (cause instanceof Bug) this.brokenGuarantee(`${node.label} failed: ${cause.message}`)
    })
    this.#story.prepare?.(node)
  }

  #optionsOf(name: string, load: readonly string[]): ClusterNodeOptions {
    const { threads } = this.plan
    const own = this.#story.nodeOptions?.(this.#nemesis.upgraded.has(name))
    return {
      ...own,
      load,
      threads,
      // A run has too few entities for a node to begin visits by itself.
      visitPolicy: seededRandom(`visits ${this.plan.seed}`).integer(4) === 0 ? neverVisit : alwaysVisit,
      failpoint: (step) => this.#nemesis.reached(name, step),
    }
  }

  async start(name: string): Promise<void> {
    const { load, newer = load, store } = this.#story
    const modules = this.#nemesis.upgraded.has(name) ? newer : load
    // A node on a database has a new identity at each start.
    if (store !== undefined) this.cluster.reformat(name)
    this.#prepare(await this.cluster.begin(name, this.#optionsOf(name, modules)))
  }

  async #restart(name: string): Promise<void> {
    try {
      await this.start(name)
    } catch (error) {
      this.recorder.add('run', { type: 'note', kind: 'not-started', why: `${name}: ${String(error)}` })
      await this.sleep(restartMs)
      void this.#restart(name)
    }
  }
}

/** The epoch under which a node believes it hosts a path. */
function epochOf(process: ClusterProcess, path: string): number {
  const cluster = process.cluster()
  // A node can host roots before it is up.
  if (cluster === undefined) return process.epochOf(path)
  const home = cluster.facts.home(path)
  if (home !== undefined) return home.epoch
  const { epoch, from } = cluster.facts.shardOf(path) ?? { epoch: 0, from: 0 }
  // During a shard handoff the old owner still uses the previous epoch.
  return from === cluster.member ? epoch - 1 : epoch
}
