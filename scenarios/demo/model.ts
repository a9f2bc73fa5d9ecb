// Connects the demo's pipeline generation to the visitor's own model.
import { Fault } from '../../runtime/faults/fault.ts'
import type { GatewayConfig } from 'troupe/gateway'
import type { Family } from './families.ts'

/** The nodes read the key from their environment, because other users of a machine can see a process's arguments. */
export const keyVariable = 'TROUPE_MODEL_KEY'

export interface DemoModel {
  readonly name: string
  /** The base URL of an OpenAI-compatible API. */
  readonly url: string
}

export function parseModel(name: string | undefined, url: string | undefined): DemoModel | undefined {
  if (name === undefined && url === undefined) return undefined
  if (!name || !url) throw modelInvalid('give both --model and --model-url')
  if (!/^https?:$/.test(URL.parse(url)?.protocol ?? ''))
    throw modelInvalid('--model-url must be an http or https URL')
  return { name, url }
}

function modelInvalid(problem: string): Fault {
  return new Fault('argument-invalid', `Cannot use the model: ${problem}`, {
    hint: 'For a local Ollama, add --model qwen3 --model-url http://localhost:11434/v1.',
  })
}

/** Settings by app. */
export function settingsOf(
  families: readonly Family[],
  model: DemoModel | undefined,
): Record<string, unknown> {
  const settings = Object.fromEntries(
    families.flatMap(({ name, config }) => (config === undefined ? [] : [[name, config]])),
  )
  if (model === undefined) return settings
  if (!families.some(({ name }) => name === 'agents'))
    throw modelInvalid('--model needs the family "agents" and its libraries')
  const gateway: GatewayConfig = settings['gateway'] ?? {}
  const own = {
    url: model.url,
    models: [model.name],
    ...(process.env[keyVariable] && { apiKeyEnv: keyVariable }),
  }
  return {
    ...settings,
    agents: { model: model.name },
    gateway: { ...gateway, providers: { ...gateway.providers, own } },
  }
}
