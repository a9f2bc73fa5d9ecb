// load: loads a file of definitions.
import { file } from '../../framework/parameters.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Command } from '../../framework/define.ts'

export interface LoadInput {
  readonly file: string
}

export interface Loaded {
  readonly file: string
  readonly definitions: readonly string[]
}

export const load: Command<LoadInput, Loaded> = defineCommand({
  name: 'load',
  summary: 'Load a module of actor definitions so that they can be spawned by name.',
  details: 'A module is loaded only once; restart the node to pick up changes. It must load in every thread.',
  risk: 'high',
  role: 'admin',
  parameters: { file: file('a TypeScript or JavaScript module that exports definitions') },
  examples: ['load ./account.ts'],
  view: async () => (await import('../actors/actors.view.ts')).load,
  async run(input, { node, signal }) {
    return { file: input.file, definitions: await unlessAborted(signal, node.load(input.file)) }
  },
})
