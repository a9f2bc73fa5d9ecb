// An agent's own and MCP tools. It decides which calls run, whatever the model asks for.
import { isDeepStrictEqual } from 'node:util'
import { Fault, withTimeout } from 'troupe'
import { isRecord, messageOf } from '../../shared/values.ts'
import { invalid } from './input.ts'
import { parseExactly, validatorOf } from './json-schema.ts'
import { McpConnection } from './mcp.ts'
import { fromSdk } from './sdk-tool.ts'
import { ToolOutput, textOf } from './tool-output.ts'
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'
import type { ToolCall } from 'troupe/gateway'
import type { Validator } from './json-schema.ts'
import type { AdaptedTool } from './sdk-tool.ts'
import type { AgentSpec, ApprovalRule, Tool, ToolContext } from './types.ts'

type CheckedTool = { tool: AdaptedTool; validator: Validator }
type Tools = Map<string, CheckedTool>

/** Keeps a model from repeating a side effect, under a new idempotency key, because it takes the call for failed. */
export const unknownEffect = 'It may have taken effect, so check before you repeat it.'

/** What is stored about a call. */
interface Permit {
  readonly isApproved: boolean
  /** An earlier attempt under this approval has no known outcome. */
  readonly hasBegun: boolean
  /** The tool stands for another agent, which handles a repeated call once. */
  readonly isChild?: boolean
  begin(): Promise<void>
  /** Gets what the tool's own code has thrown, unless that is a fault. */
  onBug(error: unknown): void
  /** Gets each value of a generator tool. */
  readonly onValue?: (value: unknown) => void
}

/** Validates a call's arguments. `shown` is the JSON of an AI SDK tool's input, if that differs from the arguments. */
async function readInput({ tool, validator }: CheckedTool, json: string) {
  const given = parseExactly(json || '{}')
  if (!isRecord(given)) throw new Error('the arguments must be a JSON object')
  const valid: unknown = await validator.validate(given)
  const input = (tool.parse ? await tool.parse(valid) : valid) as Record<string, unknown>
  return { input, shown: tool.parse && !isDeepStrictEqual(input, given) ? textOf(input) : null }
}

export class Toolbox {
  readonly #spec: AgentSpec
  readonly #node: object
  readonly #connections = new AsyncDisposableStack()
  #tools: Promise<Tools> | undefined

  constructor(spec: AgentSpec, node: object) {
    this.#node = node
    this.#spec = spec
  }

  tools(): Promise<Tools> {
    return (this.#tools ??= this.#load().catch((error: unknown) => {
      this.#tools = undefined
      throw error
    }))
  }

  /** The JSON of the input that a page shows before the call runs, if that differs from the arguments. */
  async shownInput({ function: { name, arguments: json } }: ToolCall): Promise<string | null> {
    const entry = (await this.tools()).get(name)
    if (entry?.tool.parse === undefined) return null
    try {
      return (await readInput(entry, json)).shown
    } catch {
      // The call itself reports invalid arguments.
      return null
    }
  }

  /** Returns a word instead of the output if a person must decide. Throws `tool-unavailable` if it is safe to call again. */
  async call(
    { function: { name, arguments: json } }: ToolCall,
    context: ToolContext,
    permit: Permit,
  ): Promise<ToolOutput | 'unapproved' | 'uncertain'> {
    const tools = await this.tools()
    const { toolTimeoutMs = 120_000 } = this.#spec
    const { isApproved } = permit
    const entry = tools.get(name)
    const isIdempotent = entry?.tool.isIdempotent === true
    const runsOnce = !isIdempotent && permit.isChild !== true
    if (runsOnce && permit.hasBegun)
      return isApproved ? 'uncertain' : ToolOutput.error(`the call was interrupted. ${unknownEffect}`)
    if (runsOnce && isApproved) await permit.begin()
    let isBeginning = false
    try {
      if (entry === undefined)
        throw new Error(`the tool "${name}" is not permitted; use: ${[...tools.keys()].join(', ')}`)
      const { input, shown } = await readInput(entry, json)
      const { forModel, runStreaming } = entry.tool
      const { needsApproval: rule = false } = entry.tool
      const ask = (signal: AbortSignal) =>
        typeof rule === 'function' ? rule(input, { ...context, signal }) : rule
      if (!isApproved && (await withTimeout(toolTimeoutMs, ask, context.signal))) return 'unapproved'
      isBeginning = true
      if (runsOnce && !isApproved) await permit.begin()
      isBeginning = false
      const run = async (signal: AbortSignal): Promise<unknown> => {
        try {
          const given = { ...context, signal }
          return await (runStreaming
            ? runStreaming(input, given, permit.onValue)
            : entry.tool.run(input, given))
        } catch (error) {
          if (!Fault.is(error) && !signal.aborted) permit.onBug(error)
          throw error
        }
      }
      const result = await withTimeout(toolTimeoutMs, run, context.signal)
      const output = result instanceof ToolOutput ? result : new ToolOutput(result)
      // A default such as a random id can differ from the one that `shownInput` has returned.
      if (shown !== null) Object.assign(output.details, { input: shown })
      if (forModel === undefined) return output
      const convert = () => forModel({ toolCallId: context.idempotencyKey, input, output: result })
      const converted = await withTimeout(toolTimeoutMs, convert, context.signal).catch((error: unknown) => {
        context.signal.throwIfAborted()
        permit.onBug(error)
        // The error can quote what the conversion was meant to hide.
        return new ToolOutput('The call has succeeded, but its result cannot be shown.')
      })
      return converted.inPlaceOf(output)
    } catch (error) {
      // An interrupted call has no result.
      context.signal.throwIfAborted()
      if (isBeginning) throw error
      const isUnknown = Fault.is(error) && error.outcome === 'unknown'
      if (Fault.is(error) && error.code === 'tool-unavailable' && (isIdempotent || !isUnknown)) throw error
      if (isUnknown && isApproved) return 'uncertain'
      return ToolOutput.error(`${messageOf(error)}${isUnknown ? `. ${unknownEffect}` : ''}`)
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#tools ?? Promise.resolve()])
    await this.#connections.disposeAsync()
  }

  async #load(): Promise<Tools> {
    const tools = new Map<string, Tool>()
    for (const [name, tool] of Object.entries(this.#spec.tools ?? {}))
      tools.set(name, 'run' in tool ? tool : await fromSdk(name, tool))
    await using opened = new AsyncDisposableStack()
    for (const server of this.#spec.mcp ?? []) {
      const unlisted = server.needsApproval?.find((name) => !server.tools.includes(name))
      if (unlisted !== undefined) throw invalid(`needsApproval names "${unlisted}", which is not in tools`)
      for (const [name, tool] of await opened
        .adopt(McpConnection.open(server, this.#node), (one) => one.close())
        .tools()) {
        if (tools.has(name)) throw invalid(`two tools are named "${name}"`, 'Remove one of them.')
        tools.set(name, tool)
      }
    }
    const checked: Tools = new Map()
    for (const [name, tool] of tools) {
      const { parameters = { type: 'object', properties: {} } } = tool
      checked.set(name, { tool, validator: await validatorOf(parameters, `the tool "${name}"`) })
    }
    this.#connections.use(opened.move())
    return checked
  }
}

/** Gives `run` the type of the tool's Standard Schema, such as a Zod object. */
export function defineTool<Input, C = unknown>(tool: {
  readonly description: string
  readonly parameters: StandardSchemaV1<unknown, Input> & StandardJSONSchemaV1<unknown, Input>
  readonly needsApproval?: boolean | ApprovalRule<Input, C>
  readonly isIdempotent?: boolean
  run(input: Input, context: ToolContext<C>): unknown
}): Tool<C> {
  return tool as unknown as Tool<C>
}
