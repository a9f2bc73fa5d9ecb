// Creates the provider that the setting `healing.provider` names.
import * as v from 'valibot'
import { choice } from '../../shared/schemas.ts'
import { parseSetting } from '../../shared/settings.ts'
import type { AppContext } from 'troupe'
import type { NodeProvider } from './provider.ts'

type ProviderFactory = (options: unknown, app: AppContext) => Promise<NodeProvider | undefined>

const providerTypes = {
  local: async (options, app) => (await import('./local.ts')).openLocalProvider(options, app),
  kubernetes: async (options) => new (await import('./kubernetes.ts')).KubernetesProvider(options),
} satisfies Record<string, ProviderFactory>

/** @throws {Fault} `setting-invalid` */
export function createProvider(options: unknown, app: AppContext): Promise<NodeProvider | undefined> {
  const types = Object.keys(providerTypes) as (keyof typeof providerTypes)[]
  const { type } = parseSetting('provider', v.object({ type: choice(types) }, 'must be an object'), options)
  return providerTypes[type](options, app)
}
