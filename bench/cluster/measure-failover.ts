// Repeatedly fails one of three nodes and measures the time until it is removed and its root serves elsewhere.
import { echo } from '../threads/actors.ts'
import { quantile } from '../quantile.ts'
import type { BenchCluster } from './bench-cluster.ts'
import type { Subprocess } from './subprocess.ts'
import type { Ref } from 'troupe'
import type { Sample } from '../workload.ts'
import type { EchoProtocol } from '../threads/actors.ts'

export interface FailureScenario {
  readonly workload: 'kill' | 'stop' | 'cut'
  readonly cluster: BenchCluster
  /** Starts the node that will fail. */
  start(): Promise<Subprocess>
  /** Injects the failure. */
  lose(subprocess: Subprocess): void
  /** Cleans up before the next round. */
  cleanUp(subprocess: Subprocess): Promise<void>
}

/** Per repetition. */
const rounds = 10
/** Lets the failure detector sample the new node's heartbeats. */
const quietMs = 1_500
/** Ask timeout before a retry. */
const answerMsMax = 500

export async function measureFailovers(loss: FailureScenario): Promise<Sample> {
  const removedMs: number[] = []
  const servingMs: number[] = []
  for (let round = 0; round < rounds; round++) {
    const took = await measureFailover(loss, `root-${round}`)
    removedMs.push(took.removedMs)
    servingMs.push(took.servingMs)
  }
  return {
    [`${loss.workload}/removed-p95`]: quantile(removedMs, 0.95),
    [`${loss.workload}/serving-p95`]: quantile(servingMs, 0.95),
  }
}

async function measureFailover(
  { cluster, start, lose, cleanUp }: FailureScenario,
  name: string,
): Promise<{ readonly removedMs: number; readonly servingMs: number }> {
  const subprocess = await start()
  const lost = cluster.numberOf('c')
  const root = await cluster.node.spawn(echo, { name, place: { node: 'c' } })
  await root.ask('echo', 'before')
  await new Promise((resolve) => setTimeout(resolve, quietMs))
  const startMs = performance.now()
  lose(subprocess)
  const removal = cluster.until(() => cluster.cluster.facts.member(lost) === undefined)
  const removed = removal.then(() => performance.now() - startMs)
  await answered(root)
  const servingMs = performance.now() - startMs
  const removedMs = await removed
  if (servingMs < removedMs && cluster.cluster.facts.home(name)?.member === lost)
    throw new Error('received a reply from the failed node')
  await cleanUp(subprocess)
  root.stop()
  return { removedMs, servingMs }
}

/** Retries until the new incarnation replies. */
async function answered(root: Ref<EchoProtocol>): Promise<void> {
  for (;;) {
    try {
      await root.ask('echo', 'after', { timeoutMs: answerMsMax })
      return
    } catch {
      // The ask was lost, or the actor has not restarted yet.
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
}
