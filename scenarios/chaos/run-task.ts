// `troupe chaos run`: executes a plan, writes the report, and returns whether all guarantees held.
import { pathToFileURL } from 'node:url'
import { loadAppTest } from '../testing/app/app-test.ts'
import { RealAppTest } from './app/real-app-test.ts'
import { siblingModuleUrl } from './members/program-args.ts'
import { chaosMsMax, chaosNodesMax } from './plan/chaos-plan.ts'
import {
  count,
  duration,
  file,
  flag,
  option,
  optionOr,
  repeated,
  text,
} from '../../node/commands/framework/parameters.ts'
import { Loopback } from './hosts/loopback.ts'
import { machineMs } from './members/machine-clock.ts'
import { Namespaces } from './hosts/namespaces.ts'
import { resolveRunConfig } from './run-config.ts'
import { writeReports } from './report/run-files.ts'
import { runChaos } from './chaos-run.ts'
import { RunDatabase } from './hosts/run-database.ts'
import { runText } from './run-text.ts'
import { SystemDisk } from '../../node/platform/system/system-disk.ts'
import { SystemRandom } from '../../node/platform/system/system-random.ts'
import { defineCommand } from '../../node/commands/framework/define.ts'
import type { ChaosInput } from './run-config.ts'
import type { RunSummary } from './report/chaos-report.ts'
import type { Command } from '../../node/commands/framework/define.ts'
import type { CommandContext } from '../../node/commands/framework/context.ts'

interface RunInput extends ChaosInput {
  readonly out: string
}

export const chaosRun: Command = defineCommand<RunInput, RunSummary>({
  name: 'chaos run',
  summary: 'Start a temporary cluster under load, inject faults, and check the guarantees.',
  details:
    'Nodes run as local processes, in network namespaces if permitted, otherwise on loopback. Nothing else is affected, and ' +
    'all resources are removed afterwards. Unavailable faults are reported. The exit code is 0 only if every guarantee held.',
  risk: 'high',
  role: 'admin',
  parameters: {
    plan: {
      ...text('smoke, default, restarts, outages, sick, rollback, long, or a plan file'),
      isRequired: false,
      fallback: 'default',
    },
    app: option(text('a module that exports an app and its simulateApp options, or the built-in "escrow"')),
    seed: option(text('seed for the fault schedule')),
    lasts: option(duration('how long to keep injecting faults', { min: 0, max: chaosMsMax })),
    nodes: option(count('number of nodes', { min: 1, max: chaosNodesMax })),
    fault: repeated(option(text('fault to inject instead of those in the plan; repeatable'))),
    out: optionOr(file('report folder; existing report files are replaced'), 'chaos-report'),
    loopback: flag('skip network namespaces: no privileges needed, no network faults'),
    store: option(text('a postgres:// URL, where the nodes use a temporary schema')),
    require: flag('fail if a planned fault is unavailable'),
  },
  examples: [
    'chaos run smoke',
    'chaos run smoke --app app.test.ts',
    'chaos run default --seed 7 --lasts 2m',
    'chaos run --fault kill --fault isolate',
  ],
  runsIn: 'offline',
  run: perform,
  view: { print: runText, isNo: ({ holds }) => holds !== true },
})

function appUrlOf(name: string): string {
  return name === 'escrow' ? siblingModuleUrl('../../stories/escrow/app-test') : pathToFileURL(name).href
}

async function perform(input: RunInput, { progress, signal }: CommandContext): Promise<RunSummary> {
  const order = await resolveRunConfig(input, String(new SystemRandom().integer(2 ** 32)), new SystemDisk())
  const { plan, seed, steps, unavailable, replay } = order
  const test = input.app === undefined ? undefined : await loadAppTest(appUrlOf(input.app))
  const isCut = !input.loopback && (await Namespaces.unavailableReason()) === undefined
  const startedMs = machineMs()
  await using database = input.store === undefined ? undefined : new RunDatabase(input.store)
  await using testbed = await (isCut
    ? Namespaces.open(plan.nodes, database?.endpoint)
    : Loopback.open(plan.nodes))
  using app = test && (await RealAppTest.open(test, testbed.record.folder))
  const outcome = await runChaos({
    plan,
    steps,
    seed,
    ground: testbed,
    database,
    app,
    endsWithApp: input.lasts === undefined && plan.steps === undefined,
    signal,
    progress: ({ passedMs, lastsMs }) => progress?.(passedMs / 1_000, lastsMs / 1_000),
  })
  const { log, done, judgements } = outcome
  const lastedMs = machineMs() - startedMs
  const report = { plan, seed, steps, replay, unavailable, done, judgements, lastedMs }
  return await writeReports(report, log, input.out)
}
