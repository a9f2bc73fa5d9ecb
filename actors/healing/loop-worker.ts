// The actor that analyzes and plans, in a thread that it shares only with the store. Only the leader has one.
// It stores nothing: after a restart or a move of the loop, the analyzer loads it from the store.
import { Fault, appSettings, defineActor } from 'troupe'
import { ClusterAnalysis } from './analyze/cluster-analysis.ts'
import { storePath } from './knowledge/store.ts'
import { History } from './monitor/history.ts'
import { nextStep } from './plan/next-step.ts'
import { planRepair } from './plan/policy.ts'
import { noProgress, trackProgress } from './plan/verification.ts'
import type { Node, RefOf } from 'troupe'
import type { Learned, Round, RoundResult } from './analyze/cluster-analysis.ts'
import type { Config } from './config.ts'
import type { Finding } from './finding.ts'
import type { Incident, Option } from './incident.ts'
import type { Anomaly, SeriesData } from './monitor/history.ts'
import type { Situation, Step } from './plan/next-step.ts'
import type { Policy } from './plan/policy.ts'
import type { Progress } from './plan/verification.ts'

export const workersPath = 'healing/worker'
const roundsPerStoreCheck = 5

interface WorkerState {
  analysis?: ClusterAnalysis
  /** The series of whole definitions. */
  readonly history: History
  /** By incident and revision. A new worker verifies from the start. */
  progress: Map<string, Progress>
}

interface PlanRequest extends Omit<Situation, 'verifySamples'> {
  readonly open: readonly Incident[]
}

interface ChoiceRequest {
  readonly incident: Incident
  readonly options: readonly Option[]
  readonly policy: Policy
}

export const loopWorker = defineActor('healing-worker', {
  moves: false,
  internal: true,
  state: (): WorkerState => ({ history: new History(), progress: new Map() }),
  on: {
    load(self, request: { learned: Learned; open: readonly Finding[] }): void {
      const { config } = appSettings<Config>(self, 'healing')
      // A strict node freezes payloads, and the analysis goes on changing what it has learned.
      const { learned, open } = structuredClone(request)
      self.state.analysis = new ClusterAnalysis(config, learned, open, self.state.history)
    },
    /** Returns undefined if the worker has restarted, and needs `load`. */
    analyze: ({ state }, round: Round): RoundResult | undefined =>
      structuredClone(state.analysis?.add(round)),
    /** Returns one step for each incident. */
    plan(self, { open, analysis, actions }: PlanRequest): Step[] {
      const { verifySamples } = appSettings<Config>(self, 'healing').config
      const previous = self.state.progress
      self.state.progress = new Map()
      return open.map((incident) => {
        const key = `${incident.id} ${incident.revision}`
        const progress = trackProgress(previous.get(key) ?? noProgress, incident, analysis)
        self.state.progress.set(key, progress)
        return nextStep(incident, progress, { analysis, actions, verifySamples })
      })
    },
    /** Returns undefined if the incident stays as it is. */
    choose(_self, { incident, options, policy }: ChoiceRequest): Incident | undefined {
      const next = planRepair(incident, options, policy)
      return next === incident ? undefined : next
    },
    seriesNames: ({ state }): string[] => state.history.names,
    anomalies: ({ state }): Anomaly[] => [...state.history.anomalies],
    series: ({ state }, { name, count }: { name: string; count: number }): SeriesData | undefined =>
      state.history.get(name)?.last(count),
  },
})

/** Starts and stops a node's worker from the main thread. */
export class WorkerControl {
  readonly ref: RefOf<typeof loopWorker>
  /** The slot of the worker's thread; 0 on a node without worker threads. */
  thread: number | undefined
  readonly #node: Node
  #rounds = 0
  /** The thread to which the store was last brought. */
  #storeThread: number | undefined

  constructor(node: Node) {
    this.#node = node
    this.ref = node.lookup(loopWorker, `${workersPath}/${node.name}`)
  }

  /** The worker, if this node has one. */
  get running(): RefOf<typeof loopWorker> | undefined {
    return this.#node.find(this.ref.path) === undefined ? undefined : this.ref
  }

  async start(): Promise<void> {
    if (this.running !== undefined) return
    const options = { name: this.ref.path, onNodeLoss: 'stop', restart: 'temporary' } as const
    try {
      await this.#node.spawn(loopWorker, { ...options, place: 'dedicated' })
    } catch (error) {
      // The threads have not loaded an app that was given as an object, and their number is limited.
      if (!Fault.is(error) || !['place-invalid', 'threads-full'].includes(error.code)) throw error
      await this.#node.spawn(loopWorker, { ...options, place: 'main' })
    }
    this.#rounds = 0
    this.#storeThread = undefined
  }

  stop(): void {
    this.running?.stop()
    this.thread = undefined
  }

  /**
   * Brings the store into the worker's thread. It starts on the main thread, and after a failover or a move in a
   * shared thread, where a faulty actor could block it. Call it in each round. It moves the store once for each
   * worker, so an operator's move to another thread lasts.
   */
  async fetchStore(): Promise<void> {
    if (this.#storeThread === 0 || this.#rounds++ % roundsPerStoreCheck !== 0) return
    const { admin } = this.#node
    const thread = (this.thread = (await admin.actor(this.ref.path))?.thread)
    if (thread === undefined || thread === this.#storeThread) return
    const store = await admin.actor(storePath)
    if (store !== undefined && store.node !== this.#node.name) return
    if (store?.thread !== thread)
      await this.#node.move({ path: storePath }, { thread, sharesDedicated: true })
    this.#storeThread = thread
  }
}
