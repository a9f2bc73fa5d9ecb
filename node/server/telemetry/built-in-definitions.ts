// Tells the definitions of the built-in apps from the user's own.
import { loadedApps } from '../../apps/app.ts'
import { familyModule } from '../../platform/modules/families.ts'
import type { App } from '../../apps/app.ts'
import type { Node } from '../../node.ts'

/** Without those that one of the user's apps declares as well. */
export async function builtInDefinitions(
  node: Pick<Node, 'definitions'>,
  withCommands: boolean = false,
): Promise<string[]> {
  const [builtIn, own] = [new Set<string>(), new Set<string>()]
  for (const app of loadedApps(node.definitions)) {
    const names = (await isBuiltIn(app)) ? builtIn : own
    for (const { name } of app.definitions) names.add(name)
    if (withCommands) for (const { name } of app.spec.commands ?? []) names.add(name)
  }
  return [...builtIn.difference(own)]
}

/** A user's app may have the name of a family. */
async function isBuiltIn(app: App): Promise<boolean> {
  const url = familyModule(app.name)
  return url !== undefined && Object.values((await import(url)) as object).includes(app)
}
