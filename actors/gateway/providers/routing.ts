// Resolves model aliases to targets, and orders the targets for a request.
import { isDeepStrictEqual } from 'node:util'
import { CircuitBreaker } from './circuit-breaker.ts'
import { costOf } from './prices.ts'
import { Provider, invalidConfig } from './provider.ts'
import { Refusals } from './refusals.ts'
import { randomFraction } from '../system-sources.ts'
import type { AppClock } from 'troupe'
import type { GatewayConfig, ModelConfig, Price, TargetConfig } from '../config.ts'
import type { Tokens } from '../protocol/types.ts'
import type { ReadSecret } from './provider.ts'

export interface Target extends Omit<TargetConfig, 'provider'> {
  readonly provider: Provider
  readonly breaker: CircuitBreaker
  readonly refusals: Refusals
  readonly health: { requests: number; failures: number; latencyMs: number; lastError: string }
  /** The model's own output limit, once its provider has named it in an error. */
  outputTokensMax?: number
  /** Until when agents use `/chat/completions`, after the provider turned out to have no `/responses`. */
  lacksResponsesUntilMs?: number
  /** The most tokens that recent answers had, to estimate an answer whose usage never arrives. */
  peakTokens?: { readonly output: number; readonly reasoning: number } | undefined
  /** Whether the latest failure was one that waiting does not end, such as a bad key or an empty balance. */
  needsOperator?: boolean
}

export interface Route {
  readonly strategy: NonNullable<ModelConfig['strategy']>
  readonly outputTokens?: number
  readonly targets: Target[]
}

export function priceNameOf(
  prices: ReadonlyMap<string, Price>,
  provider: string,
  model: string,
): string | undefined {
  return [`${provider}/${model}`, model].find((name) => prices.has(name))
}

/** An unchanged provider keeps its connections, breakers and health from `previous`. */
export function buildRoutes(
  config: GatewayConfig,
  readSecret: ReadSecret,
  clock: AppClock,
  prices: ReadonlyMap<string, Price> = new Map(),
  previous: ReadonlyMap<string, Route> = new Map(),
): Map<string, Route> {
  const providers = new Map<string, Provider>()
  const routes = new Map<string, Route>()
  const targetOf = (alias: string, target: TargetConfig): Target => {
    const provider = providers.get(target.provider)
    if (provider === undefined)
      throw invalidConfig(`the model "${alias}" needs the provider "${target.provider}"`)
    const old = previous
      .get(alias)
      ?.targets.find((one) => one.provider === provider && one.model === target.model)
    const price = target.price ?? prices.get(priceNameOf(prices, provider.name, target.model) ?? '')
    return {
      ...target,
      ...(price && { price }),
      provider,
      peakTokens: old?.peakTokens,
      breaker: old?.breaker ?? new CircuitBreaker(clock, config.breaker),
      refusals: old?.refusals ?? new Refusals(),
      health: old?.health ?? { requests: 0, failures: 0, latencyMs: 0, lastError: '' },
    }
  }
  const known = [...previous.values()].flatMap(({ targets }) => targets.map(({ provider }) => provider))
  for (const [name, provider] of Object.entries(config.providers ?? {})) {
    const same = known.find((old) => old.name === name && isDeepStrictEqual(old.config, provider))
    providers.set(name, same ?? new Provider(name, provider, readSecret, clock))
    for (const model of provider.models ?? []) {
      const targets = [...(routes.get(model)?.targets ?? []), targetOf(model, { provider: name, model })]
      routes.set(model, { strategy: 'order', targets })
    }
  }
  for (const [alias, model] of Object.entries(config.models ?? {}))
    routes.set(alias, {
      strategy: 'order',
      ...model,
      targets: model.targets.map((target) => targetOf(alias, target)),
    })
  return routes
}

/** Targets for the other complexity come last, as fallbacks. */
export function orderTargets({ strategy, targets }: Route, complexity: string, tokens: Tokens): Target[] {
  const rank = (target: Target): number => {
    if (strategy === 'cost') return target.price ? costOf(target, tokens) : Number.MAX_VALUE
    if (strategy === 'latency') return target.health.latencyMs
    // Sorting by exponential variates is a weighted shuffle.
    return strategy === 'balance' ? -Math.log(randomFraction()) / (target.weight ?? 1) : 0
  }
  return targets
    .map((target) => ({
      target,
      mismatch: Number((target.complexity ?? complexity) !== complexity),
      rank: rank(target),
    }))
    .toSorted((a, b) => a.mismatch - b.mismatch || a.rank - b.rank)
    .map(({ target }) => target)
}
