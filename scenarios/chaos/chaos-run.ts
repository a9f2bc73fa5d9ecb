// Runs a cluster under load, injects the scheduled faults, and checks the resulting log.
import { ChaosCluster } from './members/chaos-cluster.ts'
import { availabilityOf, hasMetWrite } from './report/availability.ts'
import type { Availability } from './report/availability.ts'
import { checkLiveness } from './check-liveness.ts'
import { checkRollbacks, withoutRolledBack } from './check-rollbacks.ts'
import { checkBlast } from '../testing/checkers/check-blast.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { faultNamed } from './faults/catalogue.ts'
import { judgeRun } from '../testing/judge-run.ts'
import { machineMs } from './members/machine-clock.ts'
import { Namespaces } from './hosts/namespaces.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { unlessAborted } from '../../runtime/time/timeout.ts'
import { broken, kept } from '../testing/checkers/verdict.ts'
import { appImpactOf } from './report/app-impact.ts'
import { victimsOf } from './faults/chaos-fault.ts'
import type { ChaosFault, Lane, Target, Undo } from './faults/chaos-fault.ts'
import type { ChaosPlan, ChaosStep } from './plan/chaos-plan.ts'
import type { Convergence } from './members/chaos-cluster.ts'
import type { RealAppTest } from './app/real-app-test.ts'
import type { RunDatabase } from './hosts/run-database.ts'
import type { Testbed } from './hosts/testbed.ts'
import type { Judgement } from '../testing/judge-run.ts'
import type { RunLog } from '../testing/history/run-log.ts'
import type { AppImpact } from './report/app-impact.ts'

/** Tolerance for late ask completion on an overloaded machine. */
const askTickMs = 2_000
/** Covers the retry interval of reliable messages, which is up to 30 seconds. */
const redeliveryTimeoutMs = 45_000
/** Timeout for the cluster to form before the first fault. */
const startMs = 60_000

export interface ChaosRunOptions {
  readonly plan: ChaosPlan
  readonly steps: readonly ChaosStep[]
  readonly seed: string
  readonly ground: Testbed
  readonly database?: RunDatabase | undefined
  /** Runs beside the built-in workload. */
  readonly app?: RealAppTest | undefined
  /** Whether the faults stop once the app's workload has ended. */
  readonly endsWithApp?: boolean
  readonly signal: AbortSignal
  progress?(status: ChaosProgress): void
}

export interface ChaosProgress {
  readonly passedMs: number
  readonly lastsMs: number
  readonly doing: string
}

/** The result of one scheduled fault. */
export interface DoneStep extends ChaosStep {
  readonly number: number
  readonly victims: readonly string[]
  /** Whether the fault was injected. */
  readonly hasBegun: boolean
  /** Why injecting or reverting it failed. */
  readonly trouble?: string
  /** In an attached run: the app's operations that failed from the fault's start until the recovery. */
  readonly appFailures?: readonly string[]
  readonly availability?: Availability
  /** Whether a request was under way when it began: one of the app's test, or without an app a write of the workload. */
  readonly metWork?: boolean
  /** With `--app`. */
  readonly app?: AppImpact
}

export interface ChaosOutcome {
  readonly log: RunLog
  readonly done: readonly DoneStep[]
  readonly judgements: readonly Judgement[]
}

/** @throws {Fault} `command-cancelled` */
export async function runChaos(options: ChaosRunOptions): Promise<ChaosOutcome> {
  const { plan, ground: testbed, signal, app } = options
  const workload = app && { apps: [app.module], config: app.config }
  await using cluster = new ChaosCluster(testbed, {
    ...plan,
    ...(workload && { workload }),
    database: options.database,
    hasZones: [...plan.faults, ...(plan.steps ?? []).map(({ fault }) => fault)].includes('zone-lost'),
  })
  // Disposing the cluster rejects all pending requests.
  signal.addEventListener('abort', () => void cluster[Symbol.asyncDispose]())
  try {
    signal.throwIfAborted()
    const outcome = await new ChaosRun(options, cluster).run()
    if (!signal.aborted) return outcome
  } catch (error) {
    if (!signal.aborted) throw error
  }
  throw new Fault('command-cancelled', 'Cannot finish the chaos run: it was cancelled', {
    hint: 'Its resources were cleaned up; run it again.',
  })
}

class ChaosRun {
  readonly #options: ChaosRunOptions
  readonly #cluster: ChaosCluster
  readonly #lanes = new Map<Lane, Promise<void>>()
  readonly #done: DoneStep[] = []
  #doing = 'starting the nodes'

  constructor(options: ChaosRunOptions, cluster: ChaosCluster) {
    this.#options = options
    this.#cluster = cluster
  }

  async run(): Promise<ChaosOutcome> {
    const { plan, app, endsWithApp, seed, signal } = this.#options
    const cluster = this.#cluster
    this.#reportProgress(0)
    for (let host = 1; host <= plan.nodes; host++) await cluster.start(`n${host}`, host)
    // Starting an app's HTTP server can stall a busy node until it loses its membership and has to rejoin.
    await app?.untilServing(cluster.names)
    await cluster.converge(machineMs(), startMs)
    await cluster.populate(plan.rootsEach)
    await cluster.startLedgers()
    const before = await cluster.converge(machineMs(), startMs)
    if (!before.isReached) throw new Error(`the cluster did not form: ${before.lacks.join('; ')}`)
    let convergence = before
    const disrupt = async (workloadEnded?: AbortSignal): Promise<void> => {
      await this.#injectFaults(endsWithApp === true ? workloadEnded : undefined)
      this.#doing = 'waiting for recovery'
      convergence = await this.#heal()
      // The app's check waits until the nodes have no work left.
      await cluster.stopWorkload()
    }
    let problems: string[] | undefined
    if (app === undefined) await disrupt()
    else problems = await unlessAborted(signal, app.run({ nodes: cluster.names, seed, disrupt }))
    await cluster.stopWorkload()
    const silent = await cluster.audit(redeliveryTimeoutMs)
    cluster.note({ type: 'quiet', atMs: machineMs() })
    const { log } = cluster
    for (const { fault, trouble } of this.#done)
      if (fault === 'bad-release' && trouble !== undefined) problems?.push(trouble)
    const judgements = [
      ...judgeRun(withoutRolledBack(log), { askTickMs }),
      ...checkRollbacks(log, cluster.ledgers),
      ...checkThreadIsolation(log),
      ...checkLiveness(log, cluster.ledgers),
      checkNoUnexpectedExit(log),
      checkRecovery(convergence, silent, plan),
      ...(problems === undefined ? [] : [judgeApp(problems)]),
    ]
    const done = this.#done.map((step): DoneStep =>
      Object.assign(
        step,
        { availability: availabilityOf(log, step.number) },
        app === undefined ? { metWork: hasMetWrite(log, step.number) } : { app: appImpactOf(log, step) },
      ),
    )
    return { log, done, judgements }
  }

  /** Starts each fault at its scheduled time, or as soon as its lane is free. */
  async #injectFaults(enough: AbortSignal | undefined): Promise<void> {
    const { steps, signal } = this.#options
    const startedMs = machineMs()
    for (const [index, step] of steps.entries()) {
      await this.#sleepUntil(startedMs, step.atMs)
      if (signal.aborted || enough?.aborted === true) break
      const fault = faultNamed(step.fault)
      if (fault === undefined) continue
      const before = this.#lanes.get(fault.lane) ?? Promise.resolve()
      const began = Promise.withResolvers<void>()
      this.#lanes.set(
        fault.lane,
        before.then(() => this.#perform(fault, step, index + 1, began.resolve)),
      )
      await began.promise
    }
    await Promise.all(this.#lanes.values())
  }

  async #perform(fault: ChaosFault, step: ChaosStep, number: number, began: () => void): Promise<void> {
    const cluster = this.#cluster
    const victims = victimsOf(step.on, cluster, seededRandom(this.#options.seed).fork(`victims ${number}`))
    const line = { type: 'fault', number, fault: fault.name, on: victims } as const
    const random = seededRandom(this.#options.seed).fork(`step ${number}`)
    const target: Target = { cluster, victims, victim: victims[0] ?? '', random, lastsMs: step.lastsMs }
    this.#doing = `${fault.name} ${victims.join(' ')}`
    cluster.note({ ...line, phase: 'begin' })
    let hasBegun = false
    let metWork = false
    let trouble: { readonly trouble?: string } = {}
    try {
      // An earlier fault in this lane may have left a node down.
      if (fault.lane === 'nodes') await this.#startAll(victims)
      metWork = this.#options.app?.isWorking === true
      const beginning = fault.begin(target)
      began()
      const undo: Undo = await beginning
      hasBegun = true
      metWork ||= this.#options.app?.isWorking === true
      await cluster.waiter.sleep(step.lastsMs)
      await undo()
    } catch (error) {
      began()
      trouble = { trouble: error instanceof Error ? error.message : String(error) }
    }
    cluster.note({ ...line, phase: 'end' })
    this.#done.push({ ...step, number, victims, hasBegun, metWork, ...trouble })
  }

  /** Reverts any remaining faults and waits for convergence. */
  async #heal(): Promise<Convergence> {
    const cluster = this.#cluster
    const { ground: testbed, plan } = this.#options
    if (testbed instanceof Namespaces) {
      await testbed.heal()
      for (let host = 1; host <= testbed.count; host++) await testbed.plug(host)
    }
    this.#options.signal.throwIfAborted()
    await this.#startAll(cluster.names)
    return await cluster.converge(machineMs(), plan.healMs)
  }

  async #startAll(names: readonly string[]): Promise<void> {
    const cluster = this.#cluster
    // Together, because none comes up without a majority.
    await Promise.all(names.filter((name) => !cluster.running.has(name)).map((name) => cluster.restart(name)))
  }

  async #sleepUntil(startedMs: number, atMs: number): Promise<void> {
    for (;;) {
      const passedMs = machineMs() - startedMs
      this.#reportProgress(passedMs)
      if (passedMs >= atMs || this.#options.signal.aborted) return
      await this.#cluster.waiter.sleep(Math.min(atMs - passedMs, 500))
    }
  }

  #reportProgress(passedMs: number): void {
    this.#options.progress?.({ passedMs, lastsMs: this.#options.plan.lastsMs, doing: this.#doing })
  }
}

function judgeApp(problems: readonly string[]): Judgement {
  const verdict = problems.length === 0 ? kept(1, 'workload') : broken(problems.slice(0, 5).join('; '))
  return { guarantee: 'app', checker: 'C-APP', title: "the app's own test passes", verdict }
}

/** Reported only if a thread fault occurred without any overlapping fault. */
function checkThreadIsolation(log: RunLog): Judgement[] {
  const verdict = checkBlast(log)
  if (verdict.holds === 'unknown') return []
  return [
    { guarantee: 'S3', checker: 'C-BLAST', title: 'a thread failure is isolated to that thread', verdict },
  ]
}

/** Checks that processes exit only when the run kills or stops them. */
function checkNoUnexpectedExit(log: RunLog): Judgement {
  const notes = log.filter((line) => line.type === 'note')
  const crashed = notes.find(({ kind }) => kind === 'node-fell')
  const last = notes.findLast(({ kind, node }) => kind === 'broken' && node === crashed?.node)
  const lives = new Set(log.map(({ node }) => node)).size - 1
  const verdict =
    crashed === undefined
      ? kept(lives, 'processes')
      : broken(`${crashed.node} exited unexpectedly: ${last?.why ?? crashed.why}`)
  return { guarantee: 'S3', checker: 'C-STOOD', title: 'no node exits unexpectedly', verdict }
}

/** @param silent durable roots still unresponsive after the redelivery timeout */
function checkRecovery(
  { isReached, afterMs, lacks }: Convergence,
  silent: readonly string[],
  { healMs }: ChaosPlan,
): Judgement {
  const missing = [...(isReached ? [] : lacks), ...silent.map((ledger) => `${ledger} does not answer`)]
  const verdict =
    missing.length === 0
      ? kept(1, `recovery, which took ${(afterMs / 1_000).toFixed(1)} s`)
      : broken(`${(healMs / 1_000).toFixed(0)} s after the last fault: ${missing.join('; ')}`)
  return {
    guarantee: 'N1',
    checker: 'C-HEALED',
    title: 'the cluster converges after the last fault',
    verdict,
  }
}
