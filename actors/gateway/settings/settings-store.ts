// The durable singleton that holds the providers, models and prices that were set at run time.
import { defineActor } from 'troupe'
import type { GatewayConfig, ModelConfig, Price, ProviderConfig } from '../config.ts'

export const settingsStorePath = 'gateway/settings'

/** An entry replaces the configured one of its name, and null hides that. */
export interface Settings {
  readonly version: 1
  readonly revision: number
  readonly providers: ReadonlyMap<string, ProviderConfig | null>
  readonly models: ReadonlyMap<string, ModelConfig | null>
  /** By `PROVIDER/MODEL` or `MODEL`, for targets without a price of their own. */
  readonly prices: ReadonlyMap<string, Price>
  /** Only its owner may use a provider's file or vector store. Without this, owners are only recorded. */
  readonly enforcesOwners?: boolean
}

export const noSettings = (): Settings => ({
  version: 1,
  revision: 0,
  providers: new Map(),
  models: new Map(),
  prices: new Map(),
})

export const settingsStore = defineActor('gateway-settings', {
  durable: 'state',
  state: noSettings,
  internal: ['replace'],
  on: {
    newerThan: ({ state }, revision: number): Settings | undefined =>
      state.revision === revision ? undefined : state,
    /** Returns false if another change came first. */
    async replace(self, next: Settings): Promise<boolean> {
      if (next.revision !== self.state.revision + 1) return false
      self.state = next
      await self.save()
      return true
    },
  },
})

function overlay<T>(
  base: Readonly<Record<string, T>> | undefined,
  changes: ReadonlyMap<string, T | null>,
): Record<string, T> {
  const merged = new Map([...Object.entries(base ?? {}), ...changes])
  return Object.fromEntries([...merged].filter((entry): entry is [string, T] => entry[1] !== null))
}

export function withSettings(config: GatewayConfig, { providers, models }: Settings): GatewayConfig {
  return {
    ...config,
    providers: overlay(config.providers, providers),
    models: overlay(config.models, models),
  }
}
