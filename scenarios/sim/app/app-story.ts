// One simulated run of an app: its setup, workload and checks.
import { QueueRates } from './checks/queue-rates.ts'
import { AcknowledgedWrites } from './checks/acknowledged-writes.ts'
import { failureOf, identityStub, workloadOvertimeMs } from '../../testing/app/app-test.ts'
import { problemsOf, unexpected, watchTransactions } from '../../testing/app/node-work.ts'
import { anyVersionNode } from './any-version-node.ts'
import { AwaitedWork } from './awaited-work.ts'
import { observeCommands } from './command-runs.ts'
import { BadReleases } from './bad-release.ts'
import { checkKeys, checkQueries, checkStates, checkWatches } from './checks/data-checks.ts'
import { watchQueues, settleRuns } from './checks/run-checks.ts'
import { noteStoredWork } from './stored-work-notes.ts'
import { surroundingsOf } from './surroundings.ts'
import { note, workloadBegins } from './timeline.ts'
import { watchHandlerErrors, watchRejections } from './checks/unseen-errors.ts'
import { checkConnections, settleConnections } from './checks/connection-checks.ts'
import { CrashLoops } from './checks/crash-loops.ts'
import { MessageRecorder } from './report/message-recorder.ts'
import { emptyRecording } from './report/recording.ts'
import type { Recording } from './report/recording.ts'
import type { App } from '../../../node/apps/app.ts'
import type { AppSimulation, SimulateAppOptions } from '../../testing/app/app-test.ts'
import type { Problem } from '../../testing/app/node-work.ts'
import type { ClusterNode, ClusterNodeOptions } from '../../testing/test-cluster.ts'
import type { Substitutes } from '../determinism-guard.ts'
import type { Arena, Story } from '../workloads/story.ts'
import type { Surroundings } from './surroundings.ts'

const checkTimeoutMs = 600_000

export class AppStory<A extends App, S> implements Story, Disposable {
  readonly load: readonly string[] = []
  /** Only a last resort: the workload and the check have their own limits, which leave out the time in skips. */
  readonly overtimeMs = 36_000_000
  readonly #app: A
  readonly #awaitedWork = new AwaitedWork()
  readonly #crashLoops = new CrashLoops()
  #detail: 'messages' | 'assignments' | undefined = undefined
  #messages: MessageRecorder | undefined = undefined
  readonly #options: SimulateAppOptions<A, S>
  readonly #writes = new AcknowledgedWrites()
  #rates: QueueRates | undefined = undefined
  readonly #required: readonly App[]
  readonly #undo = new DisposableStack()
  #hasPlayed = false
  #arena!: Arena
  #surroundings!: Surroundings<A>
  #releases: BadReleases | undefined = undefined
  #simulation!: AppSimulation<A> & { readonly state: S }

  constructor(app: A, options: SimulateAppOptions<A, S>, required: readonly App[] = []) {
    this.#required = required
    this.#app = app
    this.#options = options
  }

  /** Call before the run. @returns a function that returns its messages afterwards */
  record(detail: 'messages' | 'assignments'): () => Promise<Recording> {
    this.#detail = detail
    return async () => (await this.#messages?.read()) ?? emptyRecording
  }

  nodeOptions(isUpgraded: boolean): ClusterNodeOptions {
    const {
      badRelease,
      newer = typeof badRelease === 'object' ? badRelease : this.#app,
      config = {},
    } = this.#options
    const app = isUpgraded ? newer : this.#app
    const { declarations } = this.#surroundings
    return {
      apps: [identityStub, ...this.#required, app],
      config: { [app.name]: config },
      requiresListing: true,
      ...(!declarations.areComplete && { startBlocked: declarations.blocked }),
    }
  }

  substitutes(arena: Arena): Substitutes {
    this.#arena = arena
    this.#undo.use(watchRejections(arena))
    const { newer, badRelease } = this.#options
    const releases = [this.#app, newer, badRelease].filter((one) => typeof one === 'object')
    if (this.#detail !== undefined) {
      const definitions = releases.flatMap((one) => one.definitions)
      this.#messages = this.#undo.use(new MessageRecorder(arena, definitions, this.#detail === 'assignments'))
    }
    const observers = [this.#awaitedWork.observeCommand, this.#messages?.commands.observe]
    this.#undo.use(
      observeCommands(
        releases,
        observers.filter((one) => one !== undefined),
      ),
    )
    this.#surroundings = surroundingsOf(arena, this.#options.allowStuck, this.#messages)
    if (arena.plan.mishaps.some(({ kind }) => kind === 'bad-release')) this.#releases = new BadReleases(arena)
    return this.#surroundings.substitutes
  }

  prepare(member: ClusterNode): void {
    const { node } = member
    const { durability } = node.runtime.host
    const { newer, badRelease } = this.#options
    if (newer !== undefined || typeof badRelease === 'object')
      this.#surroundings.users.meetOtherReleases(node)
    this.#releases?.install(member)
    this.#messages?.follow(node)
    void this.#awaitedWork.watch(this.#arena, member)
    this.#crashLoops.watch(this.#arena, node)
    watchTransactions(node, (problem) => this.#arena.flaw(problem))
    watchHandlerErrors(this.#arena, node, this.#options.allowStuck)
    if (durability === undefined) return
    this.#writes.observe(durability.journal, (record) => {
      this.#rates?.appended(node, record)
      noteStoredWork(this.#arena, node, record)
    })
  }

  async begin(arena: Arena): Promise<void> {
    const { simulation } = this.#surroundings
    this.#rates = new QueueRates(arena)
    void watchQueues(arena)
    const state = (await this.#options.setup?.({ ...simulation, node: arena.cluster.node('a').node })) as S
    this.#surroundings.declarations.complete()
    await arena.cluster.appsStarted()
    this.#simulation = { ...simulation, state }
  }

  async play(arena: Arena): Promise<void> {
    note(arena, workloadBegins)
    const { skipper } = this.#surroundings
    skipper.repeatsFaults = true
    const limitMs = arena.plan.troubleMs + workloadOvertimeMs
    this.#hasPlayed = await this.#attempt('workload', limitMs, async () => {
      await this.#options.workload(this.#simulation)
      await skipper.finish()
    })
    skipper.repeatsFaults = false
  }

  async check(arena: Arena): Promise<void> {
    using users = this.#surroundings.users
    const paused = await settleRuns(arena, this.#surroundings.expectsRequest)
    this.#messages?.noteEnd()
    await this.#writes.check(arena)
    this.#reportCrashLoops()
    const problems = await this.#findProblems(paused.filter(({ isBug }) => isBug))
    for (const text of unexpected(problems, this.#options.allowStuck)) arena.flaw(text)
    // A run that is paused for another reason is no failure, but may explain one.
    const explain = (): void => paused.filter(({ isBug }) => !isBug).forEach(({ text }) => arena.flaw(text))
    if (!this.#hasPlayed) return explain()
    const subjects = problems.map(({ subject }) => subject)
    await settleConnections(arena, users)
    await eventually(arena, async () => [
      ...(await checkQueries(arena, subjects)),
      ...(await checkWatches(arena, users)),
      ...(await checkConnections(arena, users, subjects)),
    ])
    const member = arena.cluster.node('a')
    for (const text of await checkStates(arena)) arena.flaw(text)
    note(arena, 'the check begins')
    this.#messages?.noteCheck()
    const node =
      this.#options.newer === undefined && typeof this.#options.badRelease !== 'object'
        ? member.node
        : anyVersionNode(member.node)
    if (
      !(await this.#attempt('check', checkTimeoutMs, () =>
        this.#options.check?.({ ...this.#simulation, node }),
      ))
    )
      explain()
    await checkKeys(arena, users)
  }

  [Symbol.dispose](): void {
    this.#undo.dispose()
  }

  #reportCrashLoops(): void {
    for (const problem of this.#crashLoops.problems()) {
      if (unexpected([problem], this.#options.allowStuck).length === 0) continue
      this.#arena.flaw(problem.text)
    }
  }

  /** @param broken from the journals, since a node that has just started lists a paused run only after a minute */
  async #findProblems(broken: readonly Problem[]): Promise<Problem[]> {
    const listed = (await Promise.all(this.#arena.cluster.running.map(({ node }) => problemsOf(node)))).flat()
    return [...listed, ...broken.filter((run) => !listed.some(({ subject }) => subject === run.subject))]
  }

  /** Returns whether a function of the test has succeeded. */
  async #attempt(name: 'workload' | 'check', limitMs: number, run: () => unknown): Promise<boolean> {
    const arena = this.#arena
    const { skipper, users } = this.#surroundings
    const timeOut = async (): Promise<string> => {
      await skipper.sleepBesideSkips(limitMs)
      return `the ${name} has not ended after ${Math.round(limitMs / 1_000)} s; unanswered: ${users.unanswered.join(', ') || 'nothing'}. To pass more time, use skip.`
    }
    const failure = await Promise.race([
      failureOf(name, run, (error) => this.#messages?.noteFailure(name, error)),
      timeOut(),
    ])
    if (failure === undefined) return true
    arena.flaw(failure)
    note(arena, `the ${name} fails`)
    return false
  }
}

/** The app's timers may still change entities, and an open operation has five seconds to notice a refusal. */
async function eventually(arena: Arena, findProblems: () => Promise<string[]>): Promise<void> {
  let problems = await findProblems()
  for (let tries = 0; tries < 8 && problems.length > 0; tries++) {
    await arena.sleep(730)
    const again = new Set((await findProblems()).map(subjectOf))
    problems = problems.filter((problem) => again.has(subjectOf(problem)))
  }
  for (const problem of problems) arena.flaw(problem)
}

function subjectOf(problem: string): string | undefined {
  return problem.split(': ')[0]
}
