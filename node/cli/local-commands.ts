// The `local` commands, which control the processes started by `troupe up`.
import { table } from '../commands/framework/format/view.ts'
import { tableLines } from '../commands/framework/format/columns.ts'
import { text } from '../commands/framework/parameters.ts'
import { defineCommand } from '../commands/framework/define.ts'
import type { Command } from '../commands/framework/define.ts'
import type { Column } from '../commands/framework/format/columns.ts'
import type { LocalNode, LocalNodes } from '../cluster/local/local-nodes.ts'
import type { Style } from '../commands/framework/format/style.ts'

interface NameInput {
  readonly name: string
}

interface Listed {
  readonly folder: string
  readonly nodes: readonly LocalNode[]
}

const columns: readonly Column<LocalNode>[] = [
  { title: 'NODE', field: 'name', tint: 'strong' },
  { title: 'STATUS', field: 'status' },
  { title: 'PID', field: 'pid', align: 'right', text: ({ pid }) => (pid === undefined ? '' : String(pid)) },
  { title: 'ENDED', field: 'end', text: ({ end }) => end ?? '' },
  { title: 'FOLDER', field: 'folder' },
]

export function localCommands(nodes: LocalNodes): readonly Command[] {
  return [
    listing(nodes),
    change(
      nodes,
      'kill',
      'Kill a local node with SIGKILL, leaving the others to detect the failure.',
      (node, style) => style.paint('warning', `${node?.name ?? ''} is killed`),
    ),
    change(
      nodes,
      'stop',
      'Stop a local node gracefully, moving its actors to other nodes first.',
      (node, style) => style.paint('good', `${style.characters.ok} ${node?.name ?? ''} has ended`),
    ),
    change(nodes, 'start', 'Start a stopped local node and wait until it is up.', (node, style) =>
      style.paint('good', `${style.characters.ok} ${node?.name ?? ''} is up, process ${node?.pid ?? ''}`),
    ),
  ]
}

function listing(local: LocalNodes): Command {
  return defineCommand<Readonly<Record<string, never>>, Listed>({
    name: 'local ls',
    summary: 'List the local node processes.',
    risk: 'low',
    role: 'view',
    parameters: {},
    examples: ['local ls'],
    runsIn: 'console',
    run: () => ({ folder: local.folder, nodes: local.nodes }),
    view: {
      table: table((data) => data.nodes, columns),
      print: ({ nodes }, style) => tableLines(nodes, columns, style).join('\n'),
    },
  })
}

function change(
  local: LocalNodes,
  act: 'kill' | 'stop' | 'start',
  summary: string,
  print: (node: LocalNode | undefined, style: Style) => string,
): Command {
  return defineCommand<NameInput, LocalNode | undefined>({
    name: `local ${act}`,
    summary,
    risk: 'high',
    role: 'admin',
    parameters: { name: text('node name: n1, n2, …') },
    examples: [`local ${act} n2`],
    runsIn: 'console',
    run: async ({ name }) => {
      await local[act === 'stop' ? 'end' : act](name)
      return local.nodes.find((node) => node.name === name)
    },
    view: { print },
  })
}
