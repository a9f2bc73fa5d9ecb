// `troupe chaos attach`: injects faults into the opted-in nodes of an existing cluster.
import { attachedFaults, runAttached } from './attached-run.ts'
import { chaosMsMax, defaultPlan } from '../plan/chaos-plan.ts'
import {
  choice,
  duration,
  file,
  option,
  optionOr,
  repeated,
  text,
} from '../../../node/commands/framework/parameters.ts'
import { writeReports } from '../report/run-files.ts'
import { machineMs } from '../members/machine-clock.ts'
import { runText } from '../run-text.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { visitorLabel } from '../../../runtime/cluster/state/member.ts'
import { startNode } from '../../../node/start-node.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { SystemRandom } from '../../../node/platform/system/system-random.ts'
import { defineCommand } from '../../../node/commands/framework/define.ts'
import type { Command } from '../../../node/commands/framework/define.ts'
import type { RunSummary } from '../report/chaos-report.ts'

interface AttachInput {
  readonly cluster: string
  readonly passphraseFile: string | undefined
  readonly address: readonly string[]
  readonly seed: string | undefined
  readonly lasts: number
  readonly heals: number
  readonly fault: readonly (typeof attachedFaults)[number][]
  readonly out: string
}

export const chaosAttach: Command = defineCommand<AttachInput, RunSummary>({
  name: 'chaos attach',
  summary: 'Inject faults into an existing cluster and check that it recovers.',
  details:
    'Only nodes that have loaded "troupe/chaos" are affected, one at a time, by a process kill, a blocked thread or memory ' +
    'pressure. Each fault waits for recovery from the previous one; the run ends if recovery times out.',
  risk: 'high',
  role: 'admin',
  parameters: {
    cluster: file('a folder created by "troupe cluster join"; the run joins that cluster as a node'),
    passphraseFile: option(file('file containing the key passphrase')),
    address: repeated(option(text('an additional seed node address'))),
    seed: option(text('seed for the fault schedule')),
    lasts: optionOr(duration('how long to keep injecting faults', { min: 0, max: chaosMsMax }), 60_000),
    heals: optionOr(duration('recovery timeout after each fault', { min: 1_000, max: 600_000 }), 60_000),
    fault: repeated(option(choice('fault to inject; repeatable; default all', attachedFaults))),
    out: optionOr(file('report folder; existing report files are replaced'), 'chaos-report'),
  },
  examples: ['chaos attach ./chaos --passphrase-file ./passphrase --lasts 5m --fault stall'],
  runsIn: 'offline',
  run: (input, { signal, progress }) => attach(input, signal, progress),
  view: { print: runText, isNo: ({ holds }) => holds !== true },
})

async function attach(
  { cluster, passphraseFile, address, lasts: lastsMs, heals: healMs, fault, out, ...input }: AttachInput,
  signal: AbortSignal,
  progress: ((done: number, all: number) => void) | undefined,
): Promise<RunSummary> {
  const seed = input.seed ?? String(new SystemRandom().integer(2 ** 32))
  const startedMs = machineMs()
  // This node does not load the guest module, so other runs cannot target it.
  await using node = await startNode({
    name: 'chaos',
    cluster: {
      folder: cluster,
      seeds: address,
      labels: [visitorLabel],
      ...(passphraseFile === undefined ? {} : { passphraseFile }),
    },
  })
  const { log, done, judgements, nodes } = await runAttached({
    node,
    clock: new SystemClock(),
    random: seededRandom(seed),
    faults: fault.length === 0 ? attachedFaults : fault,
    lastsMs,
    healMs,
    signal,
    progress: (doneMs, allMs) => progress?.(doneMs / 1_000, allMs / 1_000),
  })
  const plan = { ...defaultPlan, name: 'attached', nodes: nodes.length, lastsMs, healMs }
  const replay = `troupe chaos attach ${cluster} --seed ${seed}`
  const lastedMs = machineMs() - startedMs
  const report = { plan, seed, replay, lastedMs, steps: [], done, judgements, unavailable: [] }
  return await writeReports(report, log, out)
}
