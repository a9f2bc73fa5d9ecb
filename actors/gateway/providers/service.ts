// The options of a call that change its price: the service tier, the speed and the region.
import type { ProviderConfig } from '../config.ts'
import type { Json, WireUsage } from '../protocol/types.ts'

/** An option is undefined if it has the standard price. */
export interface Service {
  tier?: string | undefined
  speed?: string | undefined
  region?: string | undefined
}

const standardNames: ReadonlySet<string> = new Set([
  'auto',
  'default',
  'standard',
  'standard_only',
  'on_demand',
  'global',
  'not_available',
])

const optionName = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' && !standardNames.has(value) ? value : undefined

/** OpenAI and Vertex AI serve a region under its own host name. */
export function regionOfHost(host: string): string | undefined {
  const region = /^(\w+)\.api\.openai\.com$/.exec(host)?.[1]
  if (region !== undefined) return region === 'gov' ? 'fedramp' : region
  return host.endsWith('-aiplatform.googleapis.com') ? 'regional' : undefined
}

export function requestedService(body: Json, { type }: Pick<ProviderConfig, 'type'>): Service {
  if (type === 'anthropic')
    return { speed: optionName(body['speed']), region: optionName(body['inference_geo']) }
  const tier = optionName(body['service_tier'])
  // OpenAI has two names for this tier, and reports the older one.
  return { tier: tier === 'fast' ? 'priority' : tier }
}

/** What a provider reports replaces what was requested. */
export function readService(body: Json, usage: WireUsage | null | undefined, into: Service): void {
  const tier = body['service_tier'] ?? usage?.service_tier
  if (tier) into.tier = optionName(tier)
  if (usage?.speed) into.speed = optionName(usage.speed)
  if (usage?.inference_geo) into.region = optionName(usage.inference_geo)
}
