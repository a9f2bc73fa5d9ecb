// Loads the built-in apps that an app requires before a simulation starts, because a simulated node cannot read files.
import { App, defineApp } from '../../../node/apps/app.ts'
import { familyModule } from '../../../node/platform/modules/families.ts'
import { identityStub } from '../../testing/app/app-test.ts'

/** The real app generates pipelines, which need files. An app's own agents need only the gateway. */
const agentsStub: App = defineApp({ name: 'agents', requires: ['gateway'] })

/** Each app comes after the apps that it requires. The identity app is left out, because `as` stands for it. */
export async function loadRequiredApps(apps: readonly App[]): Promise<App[]> {
  const found: App[] = []
  for (const name of apps.flatMap(({ spec }) => spec.requires ?? [])) {
    const url = name === identityStub.name ? undefined : familyModule(name)
    if (url === undefined) continue
    const family =
      name === agentsStub.name
        ? [agentsStub]
        : Object.values((await import(url)) as object).filter((value): value is App => value instanceof App)
    // A schema may be imported on demand.
    for (const { spec } of family)
      if (typeof spec.config === 'function' && !('~standard' in spec.config)) await spec.config()
    found.push(...(await loadRequiredApps(family)), ...family)
  }
  return [...new Set(found)]
}
