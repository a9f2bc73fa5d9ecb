// Repeatedly fails one of three nodes and measures the time until it is removed and its root serves elsewhere.
import { echo } from '../threads/actors.ts'
import { quantile } from '../quantile.ts'
import type { BenchCluster } from './bench-cluster.ts'
import type { Partner } from './partner.ts'
import type { Ref } from 'troupe'
import type { Sample } from '../workload.ts'
import type { EchoProtocol } from '../threads/actors.ts'

export interface Loss {
  readonly workload: 'kill' | 'stop' | 'cut'
  readonly cluster: BenchCluster
  /** Starts the node that will fail. */
  start(): Promise<Partner>
  /** Injects the failure. */
  lose(partner: Partner): void
  /** Cleans up before the next round. */
  bury(partner: Partner): Promise<void>
}

/** Per repetition. */
const rounds = 10
/** Lets the failure detector sample the new node's heartbeats. */
const quietMs = 1_500
/** Ask timeout before a retry. */
const answerMsMax = 500

export async function measureLosses(loss: Loss): Promise<Sample> {
  const removedMs: number[] = []
  const servingMs: number[] = []
  for (let round = 0; round < rounds; round++) {
    const took = await measureLoss(loss, `root-${round}`)
    removedMs.push(took.removedMs)
    servingMs.push(took.servingMs)
  }
  return {
    [`${loss.workload}/removed-p95`]: quantile(removedMs, 0.95),
    [`${loss.workload}/serving-p95`]: quantile(servingMs, 0.95),
  }
}

async function measureLoss(
  { cluster, start, lose, bury }: Loss,
  name: string,
): Promise<{ readonly removedMs: number; readonly servingMs: number }> {
  const partner = await start()
  const lost = cluster.numberOf('c')
  const root = await cluster.node.spawn(echo, { name, place: { node: 'c' } })
  await root.ask('echo', 'before')
  await new Promise((resolve) => setTimeout(resolve, quietMs))
  const startMs = performance.now()
  lose(partner)
  const removal = cluster.until(() => cluster.cluster.facts.member(lost) === undefined)
  const removed = removal.then(() => performance.now() - startMs)
  await answered(root)
  const servingMs = performance.now() - startMs
  const removedMs = await removed
  if (servingMs < removedMs && cluster.cluster.facts.home(name)?.member === lost)
    throw new Error('received a reply from the failed node')
  await bury(partner)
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
