// Declares the gateway app.
import { defineApp } from 'troupe'
import { metric } from '../shared/metric.ts'
import { relay, relayPath, runningGateways } from './chat.ts'
import { commands } from './commands.ts'
import { Gateway } from './gateway.ts'
import { keyStore, keyStorePath } from './keys/key-store.ts'
import { accountObject } from './responses/account-object.ts'
import { objectsCommand } from './responses/object-command.ts'
import { storedResponse } from './responses/stored-response.ts'
import { addRoutes } from './routes.ts'
import { settingsCommands } from './settings/commands.ts'
import { settingsStore, settingsStorePath } from './settings/settings-store.ts'
import { gatewayStatus } from './status.ts'
import { usageCommands } from './usage/commands.ts'
import { archiveUsage, usageDay } from './usage/usage-archive.ts'
import { idleUser } from './keys/idle-users.ts'
import type { App } from 'troupe'

/** For a node that missed the announcement of a change. */
const settingsPollMs = 5_000
/** For charges that the key store failed to take. */
const chargeRetryMs = 1_000
const archiveIntervalMs = 3_600_000

export const app: App = defineApp({
  name: 'gateway',
  summary: 'Route model calls with fallback, budgets, redaction and caching.',
  isConfidential: true,
  requires: ['identity'],
  entities: [
    { definition: storedResponse, idleMs: 10_000 },
    { definition: accountObject, idleMs: 30_000 },
    { definition: idleUser, idleMs: 10_000 },
    { definition: usageDay, idleMs: 30_000 },
  ],
  singletons: { [keyStorePath]: keyStore, [settingsStorePath]: settingsStore },
  perNode: { [relayPath]: { definition: relay, place: 'main' } },
  config: async () => (await import('./config-schema.ts')).schema,
  start(context): Gateway {
    const gateway = new Gateway(context)
    runningGateways.set(context.dataDir, gateway)
    context.peers.provide('refresh', () => gateway.table.refresh().then(() => gateway.table.error ?? null))
    context.upkeep(settingsPollMs, 'read the gateway settings', () => gateway.table.load())
    void gateway.keys.flush()
    context.upkeep(chargeRetryMs, 'record gateway usage', () => gateway.keys.flush())
    context.every(archiveIntervalMs, 'archive gateway usage', () => archiveUsage(context))
    return gateway
  },
  async stop({ state, dataDir }) {
    runningGateways.delete(dataDir)
    await state.stop()
  },
  commands: [...commands, ...settingsCommands, ...usageCommands, objectsCommand],
  routes: (http, { state }) => addRoutes(http, state),
  metrics({ state }) {
    const { totals, targets } = gatewayStatus(state)
    return [
      metric('gateway_requests_total', 'Model requests.', totals.requests),
      metric('gateway_failures_total', 'Model requests that failed or were refused.', totals.failures),
      metric('gateway_cache_hits_total', 'Responses from the cache.', totals.exactHits + totals.semanticHits),
      metric('gateway_tokens_total', 'Input and output tokens.', totals.tokens),
      metric('gateway_spent_dollars_total', 'Spend at the configured prices.', totals.spentUsd),
      {
        name: 'gateway_circuit_open',
        help: 'Whether calls to a target are paused.',
        type: 'gauge',
        values: targets.map(({ alias, provider, model, circuit }) => ({
          labels: { alias, provider, model },
          value: Number(circuit === 'open'),
        })),
      },
    ]
  },
  pages: [
    { id: 'gateway', title: 'LLM gateway', role: 'view', icon: 'M3 12h7M10 12l6-7h5M10 12h11M10 12l6 7h5' },
  ],
})
