// Adapts a tool that the AI SDK's `tool()` has defined.
import { invalid } from './input.ts'
import { ToolOutput, isMedia } from './tool-output.ts'
import type { AgentFile, SdkTool, Tool, ToolContext } from './types.ts'

export interface AdaptedTool extends Tool {
  /** Replaces `run`, and passes on each value that a generator yields. */
  readonly runStreaming?: (
    input: unknown,
    context: ToolContext,
    onValue?: (value: unknown) => void,
  ) => Promise<unknown>
  /** Applies the tool's own validation to arguments that match `parameters`. */
  readonly parse?: (input: unknown) => Promise<unknown>
  /** What the model gets instead of the result. */
  readonly forModel?: (call: { toolCallId: string; input: unknown; output: unknown }) => Promise<ToolOutput>
}

interface ModelOutput {
  readonly type: string
  readonly value?: unknown
  readonly reason?: string
}

interface ContentPart {
  readonly type: string
  readonly text?: string
  readonly url?: string
  readonly mediaType?: string
  readonly filename?: string
  readonly data?: string | { data?: string | Uint8Array | ArrayBuffer; text?: string; url?: URL }
}

type Callback<T> = (input: unknown, options: object) => T

const optionsOf = (context: ToolContext): object => ({
  ...context,
  toolCallId: context.idempotencyKey,
  abortSignal: context.signal,
  messages: [],
})

/** A link goes to the model as text, because the agent downloads nothing. */
function contentOf(part: ContentPart): string | AgentFile {
  const { mediaType = '', filename = 'file' } = part
  const {
    data,
    text = part.text,
    url = part.url,
  } = typeof part.data === 'object' ? part.data : { data: part.data }
  if (text !== undefined || url !== undefined) return text ?? String(url)
  if (data !== undefined) {
    const bytes = typeof data === 'string' ? Buffer.from(data, 'base64') : Buffer.from(new Uint8Array(data))
    if (isMedia(mediaType)) return { filename, url: `data:${mediaType};base64,${bytes.toString('base64')}` }
    if (mediaType.startsWith('text/')) return bytes.toString()
  }
  return `(Content of the type ${mediaType || part.type} cannot be shown.)`
}

function outputOf({ type, value, reason = 'the call was denied' }: ModelOutput): ToolOutput {
  switch (type) {
    case 'text':
    case 'error-text':
      return new ToolOutput(value)
    case 'json':
    case 'error-json':
      return new ToolOutput(JSON.stringify(value))
    case 'execution-denied':
      return ToolOutput.error(reason)
    case 'content': {
      const content = (value as ContentPart[]).map(contentOf)
      const files = content.filter((part) => typeof part !== 'string')
      return new ToolOutput(content.filter((part) => typeof part === 'string').join('\n'), files)
    }
    default:
      throw new TypeError(`toModelOutput returned the unknown type "${type}"`)
  }
}

export async function fromSdk(name: string, tool: SdkTool): Promise<AdaptedTool> {
  const {
    execute,
    toModelOutput,
    needsApproval = false,
  } = tool as {
    execute?: Callback<unknown>
    toModelOutput?: (call: object) => ModelOutput | Promise<ModelOutput>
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
  const run: NonNullable<AdaptedTool['runStreaming']> = async (input, given, onValue) => {
    const result = await execute(input, optionsOf(given))
    if (!(Symbol.asyncIterator in Object(result))) return result
    let last: unknown
    for await (last of result as AsyncIterable<unknown>) onValue?.(last)
    return last
  }
  return {
    description: typeof tool.description === 'string' ? tool.description : name,
    parameters: (isStandard ? schema : await schema.jsonSchema) as NonNullable<Tool['parameters']>,
    isIdempotent: tool.isIdempotent === true,
    needsApproval:
      typeof needsApproval === 'boolean'
        ? needsApproval
        : (input, given) => needsApproval(input, optionsOf(given)),
    ...(toModelOutput && { forModel: async (call) => outputOf(await toModelOutput(call)) }),
    async parse(input) {
      const parsed = isStandard ? undefined : await schema.validate?.(input)
      if (parsed?.success === false) throw parsed.error
      return parsed ? parsed.value : input
    },
    run,
    runStreaming: run,
  }
}
