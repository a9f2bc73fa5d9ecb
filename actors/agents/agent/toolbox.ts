// An agent's own and MCP tools. It decides which calls run, whatever the model asks for.
import { Fault, withTimeout } from 'troupe'
import { invalid } from './input.ts'
import { parseExactly, validatorOf } from './json-schema.ts'
import { McpConnection } from './mcp.ts'
import { ToolOutput } from './tool-output.ts'
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'
import type { ToolCall } from 'troupe/gateway'
import type { Validator } from './json-schema.ts'
import type { AgentSpec, ApprovalRule, SdkTool, Tool, ToolContext } from './types.ts'

type Tools = Map<string, { tool: Tool; validator: Validator }>

/** Keeps a model from repeating a side effect, under a new idempotency key, because it takes the call for failed. */
export const unknownEffect = 'It may have taken effect, so check before you repeat it.'

/** What is stored about a call. */
interface Permit {
  readonly isApproved: boolean
  /** An earlier attempt under this approval has no known outcome. */
  readonly hasBegun: boolean
  begin(): Promise<void>
  /** Gets what the tool's own code has thrown, unless that is a fault. */
  onBug(error: unknown): void
}

async function fromSdk(name: string, tool: SdkTool): Promise<Tool> {
  type Callback<T> = (input: unknown, options: object) => T
  const { execute, needsApproval = false } = tool as {
    execute?: Callback<unknown>
    needsApproval?: boolean | Callback<boolean>
  }
  if (execute === undefined)
    throw invalid(
      `the tool "${name}" has no execute function`,
      'Tools that run in the browser or at the provider are not supported.',
    )
  const isLazy = typeof tool.inputSchema === 'function' && !('~standard' in tool.inputSchema)
  const schema = (isLazy ? (tool.inputSchema as () => object)() : tool.inputSchema) as {
    jsonSchema: unknown
    validate?(value: unknown): Promise<{ success: boolean; value?: unknown; error: Error }>
  }
  const isStandard = '~standard' in schema
  const invoke = async <T>(callback: Callback<T>, input: unknown, given: ToolContext) => {
    const parsed = isStandard ? undefined : await schema.validate?.(input)
    if (parsed?.success === false) throw parsed.error
    return callback(parsed ? parsed.value : input, {
      ...given,
      toolCallId: given.idempotencyKey,
      abortSignal: given.signal,
      messages: [],
    })
  }
  return {
    description: typeof tool.description === 'string' ? tool.description : name,
    parameters: (isStandard ? schema : await schema.jsonSchema) as NonNullable<Tool['parameters']>,
    isIdempotent: tool.isIdempotent === true,
    needsApproval:
      typeof needsApproval === 'boolean'
        ? needsApproval
        : (input, given) => invoke(needsApproval, input, given),
    async run(input, given) {
      const result = await invoke(execute, input, given)
      return Symbol.asyncIterator in Object(result)
        ? (await Array.fromAsync(result as AsyncIterable<unknown>)).at(-1)
        : result
    },
  }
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
    if (isApproved && !isIdempotent) {
      if (permit.hasBegun) return 'uncertain'
      await permit.begin()
    }
    try {
      if (entry === undefined)
        throw new Error(`the tool "${name}" is not permitted; use: ${[...tools.keys()].join(', ')}`)
      const given = parseExactly(json || '{}')
      if (typeof given !== 'object' || given === null || Array.isArray(given))
        throw new Error('the arguments must be a JSON object')
      const input = (await entry.validator.validate(given)) as Record<string, unknown>
      const { needsApproval: rule = false } = entry.tool
      const ask = (signal: AbortSignal) =>
        typeof rule === 'function' ? rule(input, { ...context, signal }) : rule
      if (!isApproved && (await withTimeout(toolTimeoutMs, ask, context.signal))) return 'unapproved'
      const run = async (signal: AbortSignal): Promise<unknown> => {
        try {
          return await entry.tool.run(input, { ...context, signal })
        } catch (error) {
          if (!Fault.is(error) && !signal.aborted) permit.onBug(error)
          throw error
        }
      }
      const result = await withTimeout(toolTimeoutMs, run, context.signal)
      return result instanceof ToolOutput ? result : new ToolOutput(result)
    } catch (error) {
      // An interrupted call has no result.
      context.signal.throwIfAborted()
      const isUnknown = Fault.is(error) && error.outcome === 'unknown'
      if (Fault.is(error) && error.code === 'tool-unavailable' && (isIdempotent || !isUnknown)) throw error
      if (isUnknown && isApproved) return 'uncertain'
      return ToolOutput.error(
        `${error instanceof Error ? error.message : String(error)}${isUnknown ? `. ${unknownEffect}` : ''}`,
      )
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
