// The schema of the gateway's configuration. It loads effect, so only the main thread imports it.
import * as Schema from 'effect/Schema'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { GatewayConfig, Price } from './config.ts'

const optional = Schema.optionalKey
const text = Schema.NonEmptyString
const between = (minimum: number, maximum: number) =>
  Schema.Finite.check(Schema.isBetween({ minimum, maximum }))
const count = (minimum: number, maximum: number) => optional(between(minimum, maximum).check(Schema.isInt()))

const provider = Schema.Struct({
  type: optional(Schema.Literals(['openai', 'anthropic', 'compatible'])),
  url: text,
  apiKey: optional(text),
  apiKeyEnv: optional(text),
  apiKeySecret: optional(text),
  timeoutMs: count(1, 600_000),
  models: optional(Schema.Array(text)),
  responses: optional(Schema.Boolean),
  region: optional(text),
})

const rate = between(0, 1e6)
const rates = {
  input: rate,
  output: rate,
  cacheRead: optional(rate),
  cacheWrite: optional(rate),
  cacheWriteHour: optional(rate),
  image: optional(rate),
  audioInput: optional(rate),
  audioOutput: optional(rate),
  reasoning: optional(rate),
}
const tier = Schema.Struct({ ...rates, above: count(0, 1e9), serviceTier: optional(text) })
const factors = optional(Schema.Record(Schema.String, between(0, 1_000)))
const price = Schema.Struct({
  ...rates,
  tiers: optional(Schema.Array(tier)),
  regions: factors,
  speeds: factors,
  tools: factors,
})

const target = Schema.Struct({
  provider: text,
  model: text,
  price: optional(price),
  weight: count(1, 1_000),
  complexity: optional(Schema.Literals(['simple', 'complex'])),
})

const model = Schema.Struct({
  strategy: optional(Schema.Literals(['order', 'balance', 'cost', 'latency'])),
  targets: Schema.NonEmptyArray(target),
  outputTokens: count(1, 1e6),
})

const cache = Schema.Struct({
  ttlMs: count(0, 1e10),
  bytesMax: count(0, 2 ** 31),
  similarityMin: optional(between(0.5, 1)),
  embedder: optional(
    Schema.Struct({ model: text, url: optional(text), apiKey: optional(text), cacheDir: optional(text) }),
  ),
})

const config = Schema.Struct({
  providers: optional(Schema.Record(Schema.String, provider)),
  models: optional(Schema.Record(Schema.String, model)),
  cache: optional(cache),
  responseTtlMs: count(0, 1e11),
  redact: optional(Schema.Boolean),
  breaker: optional(Schema.Struct({ failures: count(1, 1_000), openMs: count(1, 600_000) })),
})

const options = { parseOptions: { onExcessProperty: 'error' } } as const
export const schema: StandardSchemaV1<unknown, GatewayConfig> = Schema.toStandardSchemaV1(config, options)
export const priceSchema: StandardSchemaV1<unknown, Price> = Schema.toStandardSchemaV1(price, options)
