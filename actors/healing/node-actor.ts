// The actor that stands for a node. It supervises the node's monitor and stages, and ends with the node.
import { Fault, defineActor } from 'troupe'
import { notifier } from './alerts/notifier.ts'
import { analyzer } from './analyze/analyzer.ts'
import { executor } from './execute/executor.ts'
import { storePath } from './knowledge/store.ts'
import { workersPath } from './loop-worker.ts'
import { monitor } from './monitor/monitor.ts'
import { planner } from './plan/planner.ts'
import { serviceOf, stagePath } from './service.ts'
import type { AppMove } from 'troupe'
import type { Service } from './service.ts'

export const supervised = { restart: 'permanent', backoff: { minMs: 500, maxMs: 30_000 } } as const
export const stages = { analyzer, planner, executor, notifier }
export const nodesPath = 'healing/node'
const loopName = 'healing/loop'

export interface NodeStatus {
  readonly name: string
  /** `unknown` while the monitor has no sample. */
  readonly health: 'ok' | 'warning' | 'critical' | 'unknown'
  readonly problems: readonly string[]
  /** From 0 to 1. */
  readonly load: number | null
  readonly runsLoop: boolean
}

export const nodeActor = defineActor('healing-node', {
  moves: false,
  readOnly: ['status'],
  started(self) {
    self.spawn(monitor, { name: 'monitor', ...supervised })
    for (const [name, stage] of Object.entries(stages)) self.spawn(stage, { name, ...supervised })
  },
  on: {
    async status(self): Promise<NodeStatus> {
      const { name } = self.node
      const report = await self
        .lookup(monitor, stagePath(name, 'monitor'))
        .ask('report', undefined, { timeoutMs: 2_000 })
        .catch(() => undefined)
      const found =
        report?.findings.filter((one) => one.isConfirmed === true && one.severity !== 'info') ?? []
      const worst = (['critical', 'warning'] as const).find((level) =>
        found.some((one) => one.severity === level),
      )
      return {
        name,
        health: report === undefined ? 'unknown' : (worst ?? 'ok'),
        problems: found.map(({ summary }) => summary),
        load: report?.load ?? null,
        runsLoop: serviceOf(self)?.isLeader === true,
      }
    },
  },
})

/** The loop runs wherever its store is. In a cluster, a node's name leads to the runtime's own node actor. */
export function pathOfName(name: string, { app }: Service): string | undefined {
  if (name === loopName) return storePath
  return app.cluster.isStandalone && name === app.node.name ? `${nodesPath}/${name}` : undefined
}

export function refuseStageMove({ path, node }: AppMove): false {
  if (![nodesPath, workersPath].some((parent) => path.startsWith(`${parent}/`))) return false
  throw new Fault('move-refused', `Cannot move "${path}": every node has its own`, {
    hint: `To run the loop there, use "move ${loopName} ${node}".`,
  })
}
