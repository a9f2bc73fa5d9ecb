// Prices a call by its kinds of tokens. Prices are dollars per million tokens, and costs are nanodollars.
import { requestedService } from './service.ts'
import type { PriceTier } from '../config.ts'
import type { RequestSize } from '../protocol/request.ts'
import type { Json, Tokens } from '../protocol/types.ts'
import type { Target } from './routing.ts'
import type { Service } from './service.ts'

export type Rates = Required<Omit<PriceTier, 'above' | 'serviceTier'>>

const kindsOf = {
  input: ['cacheRead', 'cacheWrite', 'cacheWriteHour', 'image', 'audioInput'],
  output: ['reasoning', 'audioOutput'],
} as const

const rank = (tier: PriceTier) => (tier.above ?? 0) * 2 + Number(tier.serviceTier !== undefined)

/** In ascending order of precedence. */
function tiersOf({ price }: Target, inputTokens: number, serviceTier: unknown): PriceTier[] {
  return (price?.tiers ?? [])
    .filter((tier) => inputTokens > (tier.above ?? -1) && (tier.serviceTier ?? serviceTier) === serviceTier)
    .toSorted((a, b) => rank(a) - rank(b))
}

function pricesOf({ price = { input: 0, output: 0 }, provider }: Target, tier?: PriceTier): Rates {
  const { input, output } = price
  const cache =
    provider.type === 'anthropic'
      ? { cacheRead: input * 0.1, cacheWrite: input * 1.25, cacheWriteHour: input * 2 }
      : { cacheRead: input, cacheWrite: input, cacheWriteHour: price.cacheWrite ?? input }
  const base = { ...cache, image: input, audioInput: input, reasoning: output, audioOutput: output, ...price }
  if (tier === undefined) return base
  const scaled = { ...base }
  for (const total of ['input', 'output'] as const)
    for (const kind of kindsOf[total])
      scaled[kind] = base[total] === 0 ? base[kind] || tier[total] : (base[kind] * tier[total]) / base[total]
  return { ...scaled, ...tier }
}

const factorIn = (factors: Readonly<Record<string, number>> = {}, name = '') =>
  Object.hasOwn(factors, name) ? factors[name] : undefined

/** A price without a factor for the provider's own region is taken to be that region's price. */
function factorOf({ price, provider }: Target, { speed, region = provider.region }: Service): number {
  return (factorIn(price?.speeds, speed) ?? 1) * (factorIn(price?.regions, region) ?? 1)
}

/** The first option that the target's price does not cover. A free model is free with any option. */
function missingOption(
  target: Target,
  inputTokens: number,
  { tier, speed, region }: Service,
): string | undefined {
  const { price } = target
  if (price === undefined || price.input + price.output === 0) return undefined
  if (tier && tiersOf(target, inputTokens, tier).at(-1)?.serviceTier !== tier)
    return `the service tier "${tier}"`
  if (speed && factorIn(price.speeds, speed) === undefined) return `the speed "${speed}"`
  return region && factorIn(price.regions, region) === undefined ? `the region "${region}"` : undefined
}

export function isPriced(target: Target, inputTokens: number, service: Service): boolean {
  const { price } = target
  if (price === undefined || service.usesOtherModel) return false
  const hasFees = Object.keys(service.tools ?? {}).every((name) => factorIn(price.tools, name) !== undefined)
  return hasFees && missingOption(target, inputTokens, service) === undefined
}

/** An option of the request whose cost at one of the targets has no bound. The tier `flex` costs less than the standard. */
export function unpricedOption(targets: readonly Target[], body: Json): string | undefined {
  for (const target of targets) {
    const service = requestedService(body, target.provider)
    const option = service.tier === 'flex' ? undefined : missingOption(target, 0, service)
    if (option !== undefined) return option
  }
  return undefined
}

export function costOf(target: Target, tokens: Tokens, service: Service = {}): number {
  const prices = pricesOf(target, tiersOf(target, tokens.input, service.tier).at(-1))
  const cacheWrite = Math.max(0, (tokens.cacheWrite ?? 0) - (tokens.cacheWriteHour ?? 0))
  const counts = { ...tokens, cacheWrite }
  const sum = (total: 'input' | 'output') => {
    let left = counts[total]
    let cost = 0
    for (const kind of kindsOf[total]) {
      const count = Math.min(left, counts[kind] ?? 0)
      cost += count * prices[kind]
      left -= count
    }
    return cost + left * prices[total]
  }
  let feesUsd = 0
  for (const [name, count] of Object.entries(service.tools ?? {}))
    feesUsd += count * (factorIn(target.price?.tools, name) ?? 0)
  return Math.round(feesUsd * 1e9 + (sum('input') + sum('output')) * factorOf(target, service) * 1_000)
}

/** The highest fee for one call of any of these server tools. */
export function highestFee(targets: readonly Target[], names: readonly string[]): number {
  const fees = targets.flatMap(({ price }) =>
    [...new Set(names)].map((name) => factorIn(price?.tools, name) ?? 0),
  )
  return Math.max(...fees) * 1e9
}

/** The highest cost of one input and one output token at any of the targets. */
export function highestRates(
  targets: readonly Target[],
  { inputBound, writesCache, cachesPrefix }: RequestSize,
  body: Json,
): { input: number; output: number } {
  let input = 0
  let output = 0
  for (const target of targets) {
    const service = requestedService(body, target.provider)
    // Anthropic serves a request that names no region in the default one of the workspace.
    const isAnywhere = target.provider.type === 'anthropic' && !body['inference_geo']
    const regions = [service.region, ...(isAnywhere ? Object.keys(target.price?.regions ?? {}) : [])]
    const factor = Math.max(...regions.map((region) => factorOf(target, { speed: service.speed, region })))
    for (const tier of [undefined, ...tiersOf(target, inputBound, service.tier)]) {
      const prices = pricesOf(target, tier)
      const write = writesCache
        ? Math.max(prices.cacheWrite, prices.cacheWriteHour)
        : (tier?.cacheWrite ?? (cachesPrefix || target.price?.cacheWrite ? prices.cacheWrite : 0))
      input = Math.max(
        input,
        factor * Math.max(prices.input, prices.cacheRead, prices.image, prices.audioInput, write),
      )
      output = Math.max(output, factor * Math.max(prices.output, prices.reasoning, prices.audioOutput))
    }
  }
  return { input: input * 1_000, output: output * 1_000 }
}
