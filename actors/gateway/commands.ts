// Commands for keys, status, the cache and trying a model.
import { Fault, defineCommand, formatLevels, param } from 'troupe'
import { complete } from './chat.ts'
import { internalKey } from './keys/key-store.ts'
import { change } from './settings/commands.ts'
import { gatewayStatus, renderStatus } from './status.ts'
import type { AppCommandContext } from 'troupe'
import type { GatewayConfig } from './config.ts'
import type { Gateway } from './gateway.ts'

type Context = AppCommandContext<GatewayConfig, Gateway>

const keyParameters = {
  name: param.text('key name'),
  budget: param.option(param.number('budget in dollars', { min: 0, max: 1_000_000 })),
  userBudget: param.option(param.number('budget of each end user in dollars', { min: 0, max: 1_000_000 })),
  period: param.option(
    param.choice('what the budget covers, in UTC; initially total', ['total', 'day', 'month']),
  ),
  rpm: param.option(param.count('requests per minute', { min: 1, max: 100_000_000 })),
}

const createKey = defineCommand({
  name: 'gateway key create',
  summary: 'Create an API key and print it once.',
  role: 'operate',
  parameters: {
    ...keyParameters,
    tenant: param.option(
      param.text('keys of one tenant share conversations and cached responses; default: the key name'),
    ),
    model: param.repeated(param.text('an allowed model; default: all')),
    cache: param.optionOr(
      param.choice('response cache; exact applies only at temperature 0', [
        'off',
        'exact',
        'always',
        'semantic',
      ]),
      'exact',
    ),
    redact: param.flag('replace personal data in requests'),
  },
  async run(
    { name, tenant = name, model, cache, redact, budget, userBudget, period, rpm },
    context: Context,
  ) {
    const { app, node } = context
    if (![name, tenant].every((text) => /^[\p{L}\p{N}_.@-]{1,64}$/u.test(text)))
      throw new Fault('gateway-key-invalid', 'Cannot create a key: its name or tenant is invalid', {
        hint: 'Use 1 to 64 letters, digits and _ . @ -',
      })
    if (cache === 'semantic' && app.state.cache.embedder === undefined)
      throw new Fault('gateway-key-invalid', 'The semantic cache needs an embedding model', {
        hint: 'Set gateway.cache.embedder.model, for example to Xenova/all-MiniLM-L6-v2.',
      })
    // Reports a missing library or model now. Later, a failed lookup is only a miss.
    if (cache === 'semantic') await app.state.cache.embedder?.embed(['test'])
    await app.state.table.load()
    for (const alias of model) app.state.routeOf(alias, internalKey)
    // A gateway without keys has no tenants yet, so none of them can rely on an object of another.
    const mayEnforce = node.formatLevel >= formatLevels.gatewayObjects && !app.state.table.enforcesOwners
    if (mayEnforce && (await app.state.keys.list()).every((each) => each.name === internalKey.name))
      await change(context, () => ({ enforcesOwners: true }))
    const key = await app.state.keys.create(
      { name, tenant, models: model, cache, redact },
      { budgetUsd: budget, userBudgetUsd: userBudget, period, requestsPerMinute: rpm },
    )
    return { name, key }
  },
  render: ({ key }) => key,
})

const updateKey = defineCommand({
  name: 'gateway key update',
  summary: "Change a key's budget or rate limit.",
  role: 'operate',
  parameters: keyParameters,
  async run({ name, budget, userBudget, period, rpm }, { app }: Context) {
    await app.state.keys.update(name, {
      budgetUsd: budget,
      userBudgetUsd: userBudget,
      period,
      requestsPerMinute: rpm,
    })
    return { updated: name }
  },
})

const revokeKey = defineCommand({
  name: 'gateway key revoke',
  summary: 'Revoke a key on all nodes.',
  role: 'operate',
  parameters: { name: keyParameters.name },
  async run({ name }, { app }: Context) {
    if (name === internalKey.name)
      throw new Fault('gateway-key-invalid', 'Cannot revoke the internal key', {
        hint: 'Set its budget to 0 instead.',
      })
    await app.state.keys.update(name, { isRevoked: true })
    return { revoked: name }
  },
})

const listKeys = defineCommand({
  name: 'gateway key ls',
  summary: 'List keys with their cluster-wide spend.',
  role: 'view',
  run: (_, { app }: Context) => app.state.keys.list(),
})

const status = defineCommand({
  name: 'gateway status',
  summary: "Show this node's model traffic and provider health.",
  role: 'view',
  run: (_, { app }: Context) => gatewayStatus(app.state),
  render: renderStatus,
})

const requests = defineCommand({
  name: 'gateway requests',
  summary: "List this node's recent model requests.",
  role: 'view',
  run: (_, { app }: Context) => app.state.statistics.recent.toReversed(),
})

const clearCache = defineCommand({
  name: 'gateway cache clear',
  summary: "Empty this node's response cache.",
  role: 'operate',
  run(_, { app }: Context) {
    const { entries } = app.state.cache.status
    app.state.cache.clear()
    return { removed: entries }
  },
})

const chat = defineCommand({
  name: 'gateway chat',
  summary: 'Send a prompt to a model.',
  role: 'operate',
  // Auditing would record the prompt.
  risk: 'low',
  parameters: {
    model: param.text('model alias'),
    prompt: param.words('the prompt'),
    fresh: param.flag('bypass the cache'),
    tokens: param.option(param.count('the output limit', { min: 1, max: 10_000_000 })),
    temperature: param.option(
      param.number('the sampling temperature; 0 allows a cached reply', { min: 0, max: 2 }),
    ),
  },
  run: ({ model, prompt, fresh, tokens, temperature }, { app, signal }: Context) =>
    complete(
      app.state,
      {
        model,
        max_tokens: tokens,
        ...(temperature !== undefined && { temperature }),
        messages: [{ role: 'user', content: prompt }],
      },
      { signal, skipsCache: fresh },
    ),
  render: ({ message }) => (typeof message.content === 'string' ? message.content : JSON.stringify(message)),
})

export const commands = [createKey, updateKey, revokeKey, listKeys, status, requests, clearCache, chat]
