// Reads a price list: Troupe's prices by model, or LiteLLM's model_prices_and_context_window.json.
import { Fault } from 'troupe'
import { isObject } from '../protocol/json.ts'
import type { Price } from '../config.ts'
import type { Json } from '../protocol/types.ts'
import type { Rates } from '../providers/prices.ts'

/** LiteLLM's fields, in dollars per token. */
const perTokenFields: Record<keyof Rates, string> = {
  input: 'input_cost_per_token',
  output: 'output_cost_per_token',
  cacheRead: 'cache_read_input_token_cost',
  cacheWrite: 'cache_creation_input_token_cost',
  cacheWriteHour: 'cache_creation_input_token_cost_above_1hr',
  image: 'input_cost_per_image_token',
  audioInput: 'input_cost_per_audio_token',
  audioOutput: 'output_cost_per_audio_token',
  reasoning: 'output_cost_per_reasoning_token',
}

export interface PriceList {
  readonly prices: Map<string, Price>
  /** Entries without a price per token, such as image models. */
  readonly skipped: number
}

function invalidList(problem: string): Fault {
  return new Fault('price-list-invalid', `Cannot import the prices: ${problem}`, {
    hint: 'Use JSON such as {"gpt-4.1":{"input":2,"output":8}}, in dollars per million tokens, or the list of LiteLLM.',
  })
}

function perMillion(entry: Json, suffix = ''): Json {
  const rates = Object.entries(perTokenFields).flatMap(([kind, field]): [string, unknown][] => {
    const rate = entry[field + suffix]
    if (rate === undefined || rate === null) return []
    return [[kind, typeof rate === 'number' ? Number((rate * 1e6).toPrecision(12)) : rate]]
  })
  return Object.fromEntries(rates)
}

/** LiteLLM's fields for the factor of a region, which `regionOfHost` names in the same way. */
const regionField =
  /^(?:regional_processing_uplift_multiplier_(\w+)|(fedramp|regional)(?:_endpoint)?_uplift_multiplier)$/

/** LiteLLM has Anthropic's factors in `provider_specific_entry`, beside unrelated settings of other providers. */
function factorsOf(entry: Json): Json {
  const { fast, us } = Object(entry['provider_specific_entry']) as Json
  const regions: Json = us === undefined ? {} : { us }
  for (const [field, factor] of Object.entries(entry)) {
    const [, region, kind] = regionField.exec(field) ?? []
    const name = region ?? kind
    if (name !== undefined && factor !== null) regions[name] = factor
  }
  return {
    ...(Object.keys(regions).length > 0 && { regions }),
    ...(fast !== undefined && { speeds: { fast } }),
  }
}

/** LiteLLM writes a tier as a suffix of its fields, or as a range of input tokens in `tiered_pricing`. */
function fromLiteLlm(entry: Json): Json {
  const [first = {}, ...ranges] = [entry['tiered_pricing']].flat().filter(isObject)
  const base: Json = {
    ...(entry['mode'] === 'embedding' && { output: 0 }),
    ...perMillion(entry),
    ...perMillion(first),
    ...factorsOf(entry),
  }
  const totals = { input: base['input'], output: base['output'] }
  const tiers = new Map<unknown, Json>(
    ranges.map((range) => [range, { ...totals, ...perMillion(range), above: [range['range']].flat()[0] }]),
  )
  for (const field of Object.keys(entry)) {
    const [, suffix, thousands, serviceTier] =
      /^(?:in|out)put_cost_per_token((?:_above_(\d+)k_tokens)?(?:_([a-z]+))?)$/.exec(field) ?? []
    if (!suffix || serviceTier === 'batches' || entry[field] === null) continue
    tiers.set(suffix, {
      ...totals,
      ...perMillion(entry, suffix),
      ...(thousands && { above: Number(thousands) * 1_000 }),
      ...(serviceTier && { serviceTier }),
    })
  }
  return tiers.size === 0 ? base : { ...base, tiers: [...tiers.values()] }
}

async function readPrice(model: string, given: Json): Promise<Price> {
  const { priceSchema } = await import('../config-schema.ts')
  const result = await priceSchema['~standard'].validate(given)
  if (result.issues)
    throw invalidList(
      `${result.issues[0]?.path?.map(String).join('.')} of "${model}": ${result.issues[0]?.message}`,
    )
  if (result.value.tiers?.some(({ above, serviceTier }) => (above ?? serviceTier) === undefined))
    throw invalidList(`a tier of "${model}" needs a number of tokens in "above", or a name in "serviceTier"`)
  return result.value
}

export async function readPriceList(text: string): Promise<PriceList> {
  let list: unknown
  try {
    list = JSON.parse(text)
  } catch (error) {
    throw invalidList((error as Error).message)
  }
  if (!isObject(list)) throw invalidList('the file is not a JSON object')
  const entries = Object.entries(list).filter(([model]) => model !== 'sample_spec')
  const isPerToken = entries.some(
    ([, entry]) => isObject(entry) && (perTokenFields.input in entry || 'tiered_pricing' in entry),
  )
  const prices = new Map<string, Price>()
  for (const [model, entry] of entries) {
    if (!isObject(entry)) throw invalidList(`"${model}" is not an object`)
    const price = isPerToken ? fromLiteLlm(entry) : entry
    if (isPerToken && !('input' in price && 'output' in price)) continue
    prices.set(model, await readPrice(model, price))
  }
  if (prices.size === 0) throw invalidList('the file has no prices')
  return { prices, skipped: entries.length - prices.size }
}
