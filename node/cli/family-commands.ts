// Imports the commands of the built-in families.
import { installHint } from '../../runtime/faults/thrown.ts'
import { App } from '../apps/app.ts'
import { familyModule, familyNames } from '../platform/modules/families.ts'
import { registerModuleHooks } from '../platform/modules/module-hooks.ts'
import type { AppCommand, CliCommand } from '../apps/app-command.ts'

/** The commands that need no node. */
export async function cliCommands(families: readonly string[] = familyNames()): Promise<CliCommand[]> {
  const withCli = families.filter((family) => familyModule(family, 'cli') !== undefined)
  const modules = await Promise.all(withCli.map((family) => importFamily(family, 'cli')))
  return modules.flatMap(({ commands = [] }) => commands as CliCommand[])
}

/** The commands of the given families, for help and for suggestions. */
export async function familyCommands(families: readonly string[]): Promise<(CliCommand | AppCommand)[]> {
  const commands = [
    await cliCommands(families),
    ...(await Promise.all(families.map((family) => appCommands(family, families.length === 1)))),
  ].flat()
  return commands.filter((command) => commands.find(({ name }) => name === command.name) === command)
}

/** Their optional libraries are not installed. */
export const skippedFamilies: Set<string> = new Set()

export async function appCommands(family: string, isNeeded: boolean): Promise<AppCommand[]> {
  const { app } = await importFamily(family, 'index').catch((error: unknown) => {
    if (isNeeded || installHint(error) === undefined) throw error
    skippedFamilies.add(family)
    return { app: undefined }
  })
  return app instanceof App ? (app.spec.commands ?? []).filter(({ isHidden }) => isHidden !== true) : []
}

async function importFamily(family: string, module: 'index' | 'cli'): Promise<Record<string, unknown>> {
  registerModuleHooks()
  return (await import(familyModule(family, module) ?? '')) as Record<string, unknown>
}
