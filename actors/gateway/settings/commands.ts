// Commands that change the cluster's providers, models and prices without a restart.
import { Fault, defineCommand, param } from 'troupe'
import { invalidConfig } from '../providers/provider.ts'
import { priceNameOf } from '../providers/routing.ts'
import { readPriceList } from './price-list.ts'
import type { AppCommandContext } from 'troupe'
import type { GatewayConfig, ProviderConfig } from '../config.ts'
import type { Gateway } from '../gateway.ts'
import type { Settings } from './settings-store.ts'

type Context = AppCommandContext<GatewayConfig, Gateway>

/** Succeeds only when every node uses the change. */
export async function change(
  { app }: Context,
  edit: (settings: Settings) => Partial<Settings>,
): Promise<void> {
  await app.state.table.change(edit)
  const problems = await Promise.all(
    app.peers.names.map(async (node) => {
      const problem = await app.peers.call(node, 'refresh').catch((error: unknown) => String(error))
      return typeof problem === 'string' ? [`${node}: ${problem}`] : []
    }),
  )
  if (problems.flat().length === 0) return
  throw new Fault(
    'gateway-change-incomplete',
    `The change is stored, but not in use on ${problems.flat().join('; ')}`,
    {
      hint: 'An unreachable node applies it when it returns. Otherwise correct the node and restart it, or undo the change.',
    },
  )
}

function checkHasNoKey({ apiKey, url }: ProviderConfig): void {
  if (apiKey === undefined && !URL.parse(url)?.username && !URL.parse(url)?.password) return
  throw invalidConfig('operators can read these settings, so name the key with apiKeySecret or apiKeyEnv')
}

function commandsFor(noun: 'provider' | 'model', example: string) {
  const field = `${noun}s` as const
  const name = param.text(noun === 'model' ? 'the alias' : "the provider's name")
  const store = (context: Context, key: string, value: unknown) =>
    change(context, (settings) => ({ [field]: new Map<string, unknown>(settings[field]).set(key, value) }))
  return [
    defineCommand({
      name: `gateway ${noun} set`,
      summary: `Add or replace a ${noun} on all nodes.`,
      role: 'admin',
      examples: [`gateway ${noun} set ${example}`],
      parameters: {
        name,
        config: param.json(`the ${noun}, as in the configuration`),
        new: param.flag('refuse a name that is taken'),
      },
      async run(input, context: Context) {
        const { schema } = await import('../config-schema.ts')
        const { issues } = await schema['~standard'].validate({ [field]: { entry: input.config } })
        const [issue] = issues ?? []
        const path = issue?.path?.slice(2).map((part) => String(typeof part === 'object' ? part.key : part))
        if (issue) throw invalidConfig(`${[noun, ...(path ?? [])].join('.')}: ${issue.message}`)
        if (noun === 'provider') checkHasNoKey(input.config as ProviderConfig)
        const { table } = context.app.state
        if (input.new) await table.refresh()
        if (
          input.new &&
          (Object.hasOwn(table.config[field] ?? {}, input.name) ||
            (noun === 'model' && table.routes.has(input.name)))
        )
          throw invalidConfig(`the ${noun} "${input.name}" already exists`)
        await store(context, input.name, input.config)
        return { set: input.name }
      },
    }),
    defineCommand({
      name: `gateway ${noun} rm`,
      summary: `Remove a ${noun} on all nodes.`,
      role: 'admin',
      parameters: {
        name,
        reset: param.flag("undo set and rm, so that the nodes' configuration applies again"),
      },
      async run(input, context: Context) {
        const { table } = context.app.state
        await table.refresh()
        if (input.reset) {
          await change(context, (settings) => ({
            [field]: new Map(
              [...settings[field]].filter(([key]) => key !== input.name) as [string, unknown][],
            ),
          }))
          return { reset: input.name }
        }
        if (!Object.hasOwn(table.config[field] ?? {}, input.name))
          throw invalidConfig(`"${input.name}" is not in gateway.${field}`)
        await store(context, input.name, null)
        return { removed: input.name }
      },
    }),
  ]
}

const importPrices = defineCommand({
  name: 'gateway price import',
  summary: 'Replace the price list, which applies to targets without a price of their own.',
  role: 'admin',
  parameters: { file: param.content("JSON with a price for each model, or LiteLLM's price list") },
  async run({ file }, context: Context) {
    const { prices, skipped } = await readPriceList(file.text())
    await change(context, () => ({ prices }))
    const targets = [...context.app.state.routes.values()].flatMap((route) => route.targets)
    const warnings = targets.flatMap(({ provider, model, price }) => {
      const target = `${provider.name}/${model}`
      const listed = priceNameOf(prices, provider.name, model)
      if (price === undefined) return [`${target} has no price`]
      if (listed === undefined) return []
      const isListed = JSON.stringify(price) === JSON.stringify(prices.get(listed))
      return isListed ? [] : [`${target} keeps its configured price`]
    })
    return { imported: prices.size, skipped, warnings: [...new Set(warnings)] }
  },
  render: ({ imported, skipped, warnings }) =>
    [`Imported ${imported} prices; skipped ${skipped} entries without a price per token.`, ...warnings].join(
      '\n',
    ),
})

export const settingsCommands = [
  ...commandsFor('provider', `local '{"url":"http://localhost:11434/v1","models":["qwen3"]}'`),
  ...commandsFor('model', `chat '{"targets":[{"provider":"local","model":"qwen3"}]}'`),
  importPrices,
]
