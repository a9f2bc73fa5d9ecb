// The settings of the healing app.
import { Fault, param } from 'troupe'
import * as v from 'valibot'
import { parseAlertTargets } from '../shared/alerts/targets.ts'
import { choice, object, table } from '../shared/schemas.ts'
import { parseSetting, text, url } from '../shared/settings.ts'
import { parseChecks } from './monitor/checks.ts'
import { parseRules } from './monitor/metric-rules.ts'
import type { ConfigOf, Parameter } from 'troupe'

export const modes = ['auto', 'observe', 'off'] as const
export type Mode = (typeof modes)[number]
export type Risk = 'low' | 'high'

/** The largest healing budget, in actions per hour. */
export const healingBudgetMax = 1_000

export interface ModelConfig {
  readonly url: string
  readonly model: string
  readonly apiKey?: string | undefined
}

export const configTable = {
  mode: param.optionOr(param.choice('the mode until "healing mode" sets one', modes), 'auto'),
  intervalMs: duration('time between samples', 1_000, 20),
  confirmSamples: count('samples that a symptom must last', 3),
  verifySamples: count('healthy samples that prove a recovery', 5),
  cooldownMs: duration('time before an action is repeated on a subject', 60_000),
  idleMs: duration('idle time before scaling in', 300_000),
  budget: count('low-risk actions per hour, until a vote sets it', 10, 0, healingBudgetMax),
  choiceMs: param.option(
    param.duration('time in which voters choose among several repairs', { min: 1_000, max: 86_400_000 }),
  ),
  leakBytes: count('state size from which steady growth is a leak', 16 * 2 ** 20),
  heapGrowthBytes: count("growth of a thread's heap that counts as a leak", 256 * 2 ** 20),
  stuckMs: duration('time after which a handler is stuck', 30_000),
  backlog: count('queued messages that count as a backlog', 100),
  lagMs: duration('tolerated event-loop lag and link latency', 500),
  diskPercent: count('tolerated disk usage', 95, 0, 100),
  memoryPercent: count('tolerated memory usage', 95, 1, 100),
  loadPercent: count('tolerated thread utilization', 85, 1, 100),
  poolSizeMax: count('workers to which a pool may grow', 32, 1, 1_024),
  nodesMin: count('nodes that scaling in leaves', 3),
  nodesMax: count('nodes to which the cluster may grow', 10),
  ignore: param.repeated(param.text('a subtree that is not monitored')),
  expectedFaults: param.repeated(param.text('a fault code that is a normal answer and no symptom')),
  outageMs: duration('time for which a node may be unavailable before it sends an alert', 10_000),
  protect: param.repeated(param.text('a subtree in which every action needs a vote')),
  risk: parsed('the risk of each action', {}, parseRisks),
  checks: parsed('HTTP and process checks', [], parseChecks),
  rules: parsed('limits for application metrics', [], parseRules),
  alerts: parsed('alert targets', [], parseAlertTargets),
  alertGroupMs: duration('time after a notice in which further ones are collected into one', 0),
  heartbeat: parsed('targets that are told while a node works', [], parseAlertTargets),
  heartbeatMs: duration('time between heartbeats', 30_000, 20),
  inspectorUrl: param.option(param.text('the URL that alerts link to')),
  provider: param.option(param.json('the node provider')),
  model: parsed('an OpenAI-compatible model for summaries', undefined, (value): ModelConfig | undefined =>
    parseSetting('model', object({ url: url(), model: text, apiKey: v.optional(text) }), value),
  ),
  embedder: parsed('an embedding model for retrieval', {}, (value): Partial<ModelConfig> =>
    parseSetting('embedder', v.looseObject({ model: text }, 'must be an object'), value),
  ),
}

export type Config = ConfigOf<typeof configTable>

function parseRisks(risk: unknown): Record<string, Risk> {
  return parseSetting('healing.risk', table(v.string(), choice(['low', 'high'])), risk ?? {})
}

function count(summary: string, fallback: number, min = 1, max = Number.MAX_SAFE_INTEGER): Parameter<number> {
  return param.optionOr(param.count(summary, { min, max }), fallback)
}

function duration(summary: string, fallback: number, min = 0): Parameter<number> {
  return param.optionOr(param.duration(summary, { min, max: 86_400_000 }), fallback)
}

function parsed<T>(summary: string, fallback: NoInfer<T>, parse: (value: unknown) => T): Parameter<T> {
  const validate = (value: unknown): { value: T } | { issues: { message: string }[] } => {
    try {
      return { value: value === fallback ? fallback : parse(value) }
    } catch (error) {
      if (!Fault.is(error)) throw error
      return { issues: [{ message: error.message }] }
    }
  }
  return param.optionOr(
    param.json<T>(summary, { '~standard': { version: 1, vendor: 'troupe', validate } }),
    fallback,
  )
}
