// The agents app's configuration.
import { Fault, param } from 'troupe'
import type { EmbedderConfig } from 'troupe/search'

export interface AgentsConfig {
  readonly model?: string | undefined
  readonly mode: 'loop' | 'team'
  readonly explore: boolean
  readonly rounds: number
  readonly spendUsd: number
  readonly outputTokens: number
  readonly adversarialCases: number
  readonly embedder?: EmbedderConfig | undefined
}

export const config = {
  model: param.option(param.text('the gateway alias of the model')),
  mode: param.optionOr(
    param.choice('one loop on checked facts, or a discussion with a vote', ['loop', 'team']),
    'loop',
  ),
  explore: param.flag('send masked values of the sources to the provider, unless a request says otherwise'),
  rounds: param.optionOr(param.count('drafts per request', { min: 1, max: 10 }), 3),
  spendUsd: param.optionOr(param.number('dollars per request', { min: 0, max: 100 }), 2),
  outputTokens: param.optionOr(
    param.count('output tokens per model call, with its reasoning', { min: 16, max: 200_000 }),
    4_096,
  ),
  adversarialCases: param.optionOr(param.count('generated inputs per draft', { min: 1, max: 50 }), 50),
  embedder: param.option(
    param.json<EmbedderConfig>('finds approved pipelines by meaning; default: by words'),
  ),
}

export const setupFlags = `--set agents.model=qwen3 --set 'gateway.providers={"local":{"url":"http://localhost:11434/v1","models":["qwen3"]}}'`

export function requireModel({ model }: AgentsConfig): string {
  if (model) return model
  throw new Fault('model-missing', 'Cannot generate a pipeline: no model is configured', {
    hint: `Name a model and its provider. For a local Ollama, add: ${setupFlags}`,
  })
}
