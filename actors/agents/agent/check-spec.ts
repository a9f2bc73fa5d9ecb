// Checks an agent's definition, so that a misspelt or invalid option cannot remove a limit or an approval.
import * as v from 'valibot'
import { flag, object, parse, pathText, table } from '../../shared/schemas.ts'
import { isRecord } from '../../shared/values.ts'
import { invalid } from './input.ts'
import type { Schema } from '../../shared/schemas.ts'
import type { AgentSpec } from './types.ts'

const unchecked = v.optional(v.unknown())
const limit = v.optional(v.pipe(v.number('must be a number'), v.minValue(0, 'must not be negative')))
const names = v.array(v.string('must be the name of a tool'), 'must be a list of names')

const ownTool = object({
  description: unchecked,
  parameters: unchecked,
  needsApproval: v.optional(v.union([flag, v.function()], 'must be true, false or a function')),
  isIdempotent: v.optional(flag),
  run: unchecked,
  openChild: unchecked,
})
/** A tool of the AI SDK, or an instance of a class, has further fields. */
const tool: Schema<unknown> = v.lazy((given) =>
  isRecord(given) && given.constructor === Object && 'run' in given ? ownTool : v.unknown(),
)
const server = object({
  tools: names,
  needsApproval: v.optional(names),
  idempotent: v.optional(names),
  command: unchecked,
  args: unchecked,
  env: unchecked,
  url: unchecked,
  headers: unchecked,
})

const entries: Record<keyof AgentSpec, Schema<unknown>> = {
  tools: v.optional(table(v.string(), tool)),
  mcp: v.optional(v.array(server, 'must be a list')),
  memoryMax: limit,
  stepsMax: limit,
  spendUsdMax: limit,
  outputTokensMax: limit,
  contextLengthMax: limit,
  outageMsMax: limit,
  toolTimeoutMs: limit,
  showsReasoning: v.optional(flag),
  recalls: v.optional(flag),
  instructions: unchecked,
  model: unchecked,
  staffRole: unchecked,
  body: unchecked,
  context: unchecked,
  compact: unchecked,
  prepareStep: unchecked,
  index: unchecked,
  indexVersion: unchecked,
  temperature: unchecked,
  topP: unchecked,
  seed: unchecked,
  stop: unchecked,
  presencePenalty: unchecked,
  frequencyPenalty: unchecked,
  reasoningEffort: unchecked,
}
const specSchema = object(entries)

/** @throws {Fault} `agent-invalid` */
export function checkSpec(spec: unknown): void {
  parse(specSchema, spec, (path, problem) => {
    throw invalid(`${pathText('', path) || 'its definition'} ${problem}`)
  })
}
