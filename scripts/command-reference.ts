// Generates the reference of the `troupe` program's own commands and those of the built-in apps.
import { reference } from '../node/commands/framework/format/help-page.ts'
import { restBindings } from '../node/server/http/command-paths.ts'
import { allCommands } from './command-listing.ts'
import type { AnySignature } from '../node/commands/framework/signature.ts'
import type { SourceFile } from './source-tree.ts'

export async function commandReference(files: readonly SourceFile[]): Promise<string> {
  const { programs, local, offline, byApp } = await allCommands(files)
  return [
    "Each is run as `troupe COMMAND`. An app's commands reach a service with `--url` or `--data`. The commands for actors, journals and clusters are in [console commands](console.md).",
    '## Starting a node',
    reference(programs),
    '## Without a node',
    reference(offline),
    '## In the console of `troupe up`',
    reference(local),
    ...[...byApp].flatMap(([app, commands]) =>
      commands.length === 0 ? [] : [`## The app \`${app}\``].concat(commands.map(withRoutes)),
    ),
  ].join('\n\n')
}

function withRoutes(command: AnySignature): string {
  const routes = restBindings(command, false).map(({ method, path }) => `\`${method} /api/v1${path}\``)
  return `${reference([command])}\n\nHTTP: ${routes.join(', ')}`
}
