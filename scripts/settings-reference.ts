// Generates the reference of the bundled apps' settings from their tables of parameters.
import { describeParameter } from '../node/commands/framework/format/help-page.ts'
import { bundledApps } from './command-listing.ts'
import type { AnyParameter } from '../node/commands/framework/parameters.ts'

export async function settingsReference(): Promise<string> {
  const sections = (await bundledApps()).flatMap(({ spec: { name, config } }) => {
    if (typeof config !== 'object' || '~standard' in config) return []
    const lines = Object.entries(config as Record<string, AnyParameter>).map(
      ([key, parameter]) => `- \`${name}.${key}\`: ${describeParameter(parameter)}`,
    )
    return `## ${name}\n\n${lines.join('\n')}`
  })
  return [
    'Set these in the [configuration](../operations/service.md#configuration), and give every node the same ones. The [gateway](../apps/agents/gateway.md) describes its own.',
    ...sections,
  ].join('\n\n')
}
