// The `troupe chaos` commands: run, attach, faults and clean.
import { allFaults } from './faults/catalogue.ts'
import { chaosAttach } from './attach/attach-task.ts'
import { chaosNodesMax } from './plan/chaos-plan.ts'
import { chaosRun } from './run-task.ts'
import { RunRecord } from './hosts/run-record.ts'
import { tableLines } from '../../node/commands/framework/format/columns.ts'
import { unavailableOf } from './run-config.ts'
import { defineCommand } from '../../node/commands/framework/define.ts'
import type { Column } from '../../node/commands/framework/format/columns.ts'
import type { Command } from '../../node/commands/framework/define.ts'

interface FaultLine {
  readonly fault: string
  readonly of: string
  readonly tells: string
  /** Why the fault is unavailable; empty if it is available. */
  readonly unavailable: string
}

const columns: readonly Column<FaultLine>[] = [
  { title: 'FAULT', field: 'fault' },
  { title: 'OF', field: 'of' },
  { title: 'DESCRIPTION', field: 'tells' },
  { title: 'UNAVAILABLE', field: 'unavailable', tint: 'warning' },
]

const chaosFaults = defineCommand<object, readonly FaultLine[]>({
  name: 'chaos faults',
  summary: 'List the chaos faults and their availability on this machine.',
  risk: 'low',
  role: 'view',
  parameters: {},
  examples: ['chaos faults'],
  runsIn: 'offline',
  async run() {
    const lacks = await unavailableOf(allFaults, { nodes: chaosNodesMax, threads: 1 }, false)
    return allFaults.map(({ name, lane, tells }) => ({
      fault: name,
      of: lane,
      tells,
      unavailable: lacks.find(({ fault }) => fault === name)?.why ?? '',
    }))
  },
  view: { print: (faults, style) => tableLines(faults, columns, style).join('\n') },
})

const chaosClean = defineCommand<object, { readonly runs: number }>({
  name: 'chaos clean',
  summary: 'Remove resources left by crashed chaos runs; each new run also does this.',
  risk: 'high',
  role: 'admin',
  parameters: {},
  examples: ['chaos clean'],
  runsIn: 'offline',
  run: async () => ({ runs: await RunRecord.reap() }),
  view: {
    print: ({ runs }) =>
      runs === 0 ? 'nothing to clean up' : `cleaned up after ${runs} ${runs === 1 ? 'run' : 'runs'}`,
  },
})

export const chaosTasks: readonly Command[] = [chaosRun, chaosAttach, chaosFaults, chaosClean]
