// definitions: lists the loaded actor definitions.
import { acrossNodes, definition, optional } from '../../framework/parameters.ts'
import { locatedAt } from '../../framework/dispatch/location.ts'
import { defineCommand } from '../../framework/define.ts'
import type { LoadedDefinition } from '../../../platform/modules/definitions.ts'
import type { Located } from '../../framework/dispatch/location.ts'
import type { Command } from '../../framework/define.ts'

export interface DefinitionsInput {
  readonly definition: string | undefined
  readonly node: string | undefined
}

export interface DefinitionRow extends Located {
  readonly name: string
  readonly version: number
  readonly messages: readonly string[]
  readonly behaviours: readonly string[]
  /** Messages whose payload is checked when it comes from outside. */
  readonly accepts: readonly string[]
  /** The file it came from, as a URL. */
  readonly source: string
}

export interface DefinitionList {
  readonly definitions: readonly DefinitionRow[]
}

export const definitions: Command<DefinitionsInput, DefinitionList> = defineCommand({
  name: 'definitions',
  summary: 'List the loaded actor definitions and their messages.',
  risk: 'low',
  role: 'view',
  parameters: { definition: optional(definition('only this definition')), node: acrossNodes('this one') },
  examples: ['definitions', 'definitions counter'],
  across: {
    unasked: () => 'own',
    merge: (parts) => ({
      definitions: parts.flatMap(({ data, node }) => data.definitions.map((kind) => locatedAt(kind, node))),
    }),
  },
  view: async () => (await import('../actors/actors.view.ts')).definitions,
  run({ definition: name }, { node }) {
    if (name !== undefined) node.definitions.get(name)
    const loaded = node.definitions.list().filter((one) => name === undefined || one.definition.name === name)
    return { definitions: loaded.map(definitionRow) }
  },
})

function definitionRow({ definition: of, source }: LoadedDefinition): DefinitionRow {
  return {
    name: of.name,
    version: of.version,
    messages: of.messages(),
    behaviours: [...of.behaviours.keys()],
    accepts: Object.keys(of.spec.accepts ?? {}),
    source,
  }
}
