// `troupe demo`: runs the inspector and the bundled systems on one node.
import { defineCommand } from '../../node/commands/framework/define.ts'
import { count, file, option, optionOr, text } from '../../node/commands/framework/parameters.ts'
import { keyVariable, parseModel } from './model.ts'
import type { Command } from '../../node/commands/framework/define.ts'
import type { OfflineContext } from '../../node/commands/framework/offline-context.ts'

interface DemoInput {
  readonly folder: string | undefined
  readonly port: number
  readonly model: string | undefined
  readonly modelUrl: string | undefined
}

export const demoTask: Command = defineCommand<DemoInput, object>({
  name: 'demo',
  summary: 'Run the inspector and the bundled systems with sample data.',
  details: 'One node listens on this machine only, until Ctrl-C. It prints a link that signs you in.',
  risk: 'low',
  role: 'admin',
  parameters: {
    folder: option(file('keep the data in this new or empty folder; default a temporary one')),
    port: optionOr(count('the port of the pages; 0 takes any free one', { min: 0, max: 65_535 }), 0),
    model: option(text('the model that generates pipelines; default a recording of one request')),
    modelUrl: option(text(`its OpenAI-compatible API; set ${keyVariable} if it needs a key`)),
  },
  examples: ['demo', 'demo --folder ./demo-data --port 8080'],
  runsIn: 'offline',
  async run({ folder, port, model, modelUrl }, { signal, output, isJson }: OfflineContext) {
    const { runDemo } = await import('./run-demo.ts')
    const log = (line: string): void => (isJson ? output.notice(line) : output.write(line))
    await runDemo({ nodeCount: 1, folder, port, model: parseModel(model, modelUrl), signal, log })
    return {}
  },
  view: { print: () => '' },
})
