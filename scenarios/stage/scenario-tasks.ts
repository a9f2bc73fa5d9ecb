// The `troupe scenario` commands: ls and run.
import { builtInScenarios, findScenario } from './catalogue.ts'
import {
  choice,
  count,
  file,
  flag,
  option,
  optionOr,
  repeated,
  text,
} from '../../node/commands/framework/parameters.ts'
import { unsupportedActs, modes } from './environment.ts'
import { localNodesMax } from '../../node/cluster/local/local-nodes.ts'
import { nodesMax } from './scenario.ts'
import { runScenario } from './runner.ts'
import { table } from '../../node/commands/framework/format/view.ts'
import { tableLines } from '../../node/commands/framework/format/columns.ts'
import { defineCommand } from '../../node/commands/framework/define.ts'
import { withScriptLine } from './script-failure.ts'
import type { Column } from '../../node/commands/framework/format/columns.ts'
import type { Command } from '../../node/commands/framework/define.ts'
import type { Mode } from './environment.ts'
import type { Played } from './runner.ts'
import type { SaidLine } from './stage.ts'
import type { Style } from '../../node/commands/framework/format/style.ts'
import type { OfflineContext } from '../../node/commands/framework/offline-context.ts'

interface Listed {
  readonly name: string
  readonly nodes: number
  readonly modes: readonly Mode[]
  readonly summary: string
}

const columns: readonly Column<Listed>[] = [
  { title: 'SCENARIO', field: 'name', tint: 'strong' },
  { title: 'NODES', field: 'nodes', align: 'right' },
  { title: 'MODES', field: 'modes', text: (row) => row.modes.join(' ') },
  { title: 'DESCRIPTION', field: 'summary' },
]

const ls: Command = defineCommand<Readonly<Record<string, never>>, { readonly scenarios: readonly Listed[] }>(
  {
    name: 'scenario ls',
    summary: 'List the built-in scenarios.',
    risk: 'low',
    role: 'view',
    parameters: {},
    examples: ['scenario ls'],
    runsIn: 'offline',
    async run() {
      const builtIns = await builtInScenarios()
      const scenarios = builtIns.map(({ name, summary, nodes = 0, acts = [], modes: declared = modes }) => ({
        name,
        nodes: nodes + 1,
        modes: declared.filter(
          (mode) =>
            (mode !== 'local' || nodes <= localNodesMax) &&
            acts.every((act) => unsupportedActs[mode][act] === undefined),
        ),
        summary,
      }))
      return { scenarios }
    },
    view: {
      table: table(({ scenarios }) => scenarios, columns),
      print: ({ scenarios }, style) => tableLines(scenarios, columns, style).join('\n'),
    },
  },
)

interface RunInput {
  readonly scenario: string
  readonly mode: Mode | undefined
  readonly seed: number
  readonly nodes: number | undefined
  readonly cluster: string | undefined
  readonly passphraseFile: string | undefined
  readonly address: readonly string[]
  readonly store: string | undefined
  readonly chaos: boolean
  readonly quiet: boolean
}

const run: Command = defineCommand<RunInput, Played>({
  name: 'scenario run',
  summary: 'Run a scenario and check its result.',
  details:
    'The same script runs in a simulated cluster on virtual time, on local processes, or on an existing ' +
    'cluster, whose nodes are left running unless --chaos is given. Each output line starts with the elapsed node time.',
  risk: 'high',
  role: 'admin',
  parameters: {
    scenario: text('a name from "scenario ls", or the path of a file that exports one'),
    mode: option(choice('sim, local or attach; default sim if the scenario supports it', modes)),
    seed: optionOr(count('random seed for the simulator', { min: 0, max: 4_294_967_295 }), 1),
    nodes: option(
      count('nodes in addition to the script node; default set by the scenario', { min: 0, max: nodesMax }),
    ),
    cluster: option(file('for attach mode: a folder created by "troupe cluster join"')),
    passphraseFile: option(file('file containing the key passphrase')),
    address: repeated(option(text('an additional seed node address'))),
    store: option(text('for local mode: a postgres:// URL, where a temporary schema is used')),
    chaos: flag(
      'for attach mode: let the script kill, stall and slow the nodes that have loaded "troupe/chaos"',
    ),
    quiet: flag('print only the last line'),
  },
  examples: ['scenario run hello', 'scenario run bank --mode local', 'scenario run ./mine.ts --seed 7'],
  runsIn: 'offline',
  async run({ scenario, quiet, ...options }, context) {
    const loaded = await findScenario(scenario)
    const isShown = !quiet && !context.isJson
    return await runScenario(loaded, {
      ...options,
      mode: options.mode ?? loaded.modes?.[0] ?? 'sim',
      signal: context.signal,
      ...(isShown ? { said: (line) => show(line, context) } : {}),
    }).catch((error: unknown) => {
      throw withScriptLine(error, loaded.url)
    })
  },
  view: { print: verdictText, isNo: ({ isKept }) => !isKept },
})

function show({ atMs, text: said }: SaidLine, { output, style }: OfflineContext): void {
  output.write(`${style.paint('faint', momentText(atMs))}  ${style.safe(said, 1_000)}`)
}

/** The result has no timestamp, so that scripts can parse it. */
function verdictText({ last, promise, isKept }: Played, style: Style): string {
  if (isKept) return style.paint('good', style.safe(last, 1_000))
  const { failed } = style.characters
  return `${style.paint('bad', `${failed} ${style.safe(last, 1_000)}`)}\n  promised was: ${style.safe(promise, 1_000)}`
}

/** Right-aligned seconds. */
function momentText(ms: number): string {
  return `${(ms / 1_000).toFixed(3).padStart(8)}s`
}

export const scenarioTasks: readonly Command[] = [ls, run]
