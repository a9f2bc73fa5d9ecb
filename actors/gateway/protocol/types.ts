// The parts of the OpenAI and Anthropic wire formats that the gateway reads. Other fields pass through.

export type Api = 'chat' | 'messages' | 'embeddings' | 'responses'
export type Json = Record<string, unknown>

/** `input` and `output` are totals, which include the other kinds. */
export interface Tokens {
  input: number
  output: number
  cacheRead?: number
  /** Includes `cacheWriteHour`. */
  cacheWrite?: number
  cacheWriteHour?: number
  image?: number
  audioInput?: number
  audioOutput?: number
  reasoning?: number
}

/** The fields that the APIs share. */
export interface RequestBody extends Json {
  model: string
  messages?: { role: string; content?: unknown }[]
  stream?: boolean
  stream_options?: { include_usage?: boolean }
  max_tokens?: number | undefined
  max_completion_tokens?: number
  max_output_tokens?: number
  n?: number
}

export interface ToolCall {
  id: string
  type: 'function'
  function: { name: string; arguments: string }
  /** The provider's own state, such as Gemini's thought signature. */
  extra_content?: unknown
}

export type ChatPart =
  | { type: 'text'; text: string }
  | { type: 'image_url'; image_url: { url: string } }
  | { type: 'file'; file: { filename?: string; file_data?: string } }
  | { type: 'refusal'; refusal: string }

export interface ChatMessage {
  role: 'system' | 'developer' | 'user' | 'assistant' | 'tool'
  /** Tells participants with the same role apart. */
  name?: string
  content?: string | ChatPart[] | null
  refusal?: string | null
  tool_calls?: ToolCall[]
  tool_call_id?: string
  /** This and the following fields are reasoning state, which a provider needs back with its tool calls. */
  reasoning_content?: string | null
  reasoning_details?: unknown[]
  thinking_blocks?: Block[]
  extra_content?: unknown
}

export interface ChatRequest extends RequestBody {
  messages: ChatMessage[]
  temperature?: number
  tools?: {
    type: 'function'
    function: { name: string; description?: string; parameters?: object; strict?: boolean }
  }[]
  tool_choice?: string | { function: { name: string } }
  response_format?: { type: string; json_schema?: { name: string; schema: object } }
}

export interface WireUsage {
  prompt_tokens?: number
  completion_tokens?: number
  input_tokens?: number
  output_tokens?: number
  cache_read_input_tokens?: number
  cache_creation_input_tokens?: number
  cache_creation?: { ephemeral_1h_input_tokens?: number } | null
  prompt_cache_hit_tokens?: number
  total_tokens?: number
  iterations?: (WireUsage & { type?: string })[] | null
  server_tool_use?: Record<string, number> | null
  service_tier?: string | null
  speed?: string | null
  inference_geo?: string | null
  prompt_tokens_details?: TokenDetails
  input_tokens_details?: TokenDetails
  completion_tokens_details?: TokenDetails
  output_tokens_details?: TokenDetails
}

type TokenDetails = Partial<
  Record<`${'cached' | 'cache_write' | 'image' | 'audio' | 'reasoning'}_tokens`, number>
> | null

export interface ChatResponse {
  id: string
  model: string
  choices: { message: ChatMessage; finish_reason: string }[]
}

export type Block =
  | { type: 'text'; text: string }
  | {
      type: 'image' | 'document'
      title?: string
      context?: string
      source: { type?: string; url?: string; media_type?: string; data?: string }
    }
  | { type: 'tool_use'; id: string; name: string; input: unknown }
  | { type: 'tool_result'; tool_use_id: string; content?: string | Block[]; is_error?: boolean }
  | { type: 'thinking'; thinking: string; signature: string }
  | { type: 'redacted_thinking'; data: string }

export interface MessagesRequest extends RequestBody {
  system?: string | Block[]
  messages: { role: 'user' | 'assistant'; content: string | Block[] }[]
  tools?: { name: string; description?: string; input_schema?: object; strict?: boolean }[]
  tool_choice?: { type: string; name?: string; disable_parallel_tool_use?: boolean }
  output_config?: { format?: { schema: object } }
}

export interface MessagesResponse {
  id: string
  model: string
  content: Block[]
  stop_reason: string
}

export interface ResponsePart {
  type: string
  text?: string
  refusal?: string
  image_url?: string
  detail?: string
  filename?: string
  file_data?: string
}

export interface ResponseItem extends Json {
  type?: string
  id?: string
  role?: ChatMessage['role']
  content?: string | ResponsePart[]
  call_id?: string
  name?: string
  arguments?: string
  output?: string | ResponsePart[]
  encrypted_content?: string
}

export interface ResponsesRequest extends RequestBody {
  instructions?: string | null
  tools?: { type: string; name: string; description?: string; parameters?: object; strict?: boolean }[]
  tool_choice?: string | { type: string; name?: string } | null
  text?: { format?: { type?: string }; verbosity?: string }
  reasoning?: { effort?: string }
}

/** A chat completion chunk, or an event of the Messages or Responses API. */
export interface StreamEvent extends Json {
  id?: string
  model?: string
  usage?: WireUsage | null
  error?: { message?: string }
  choices?: {
    index?: number
    finish_reason?: string | null
    delta?: Json &
      Pick<
        ChatMessage,
        'refusal' | 'reasoning_content' | 'reasoning_details' | 'thinking_blocks' | 'extra_content'
      > & {
        content?: string | null
        tool_calls?: {
          index: number
          id?: string
          type?: string
          function?: { name?: string; arguments?: string }
          extra_content?: unknown
        }[]
      }
  }[]
  type?: string
  index?: number
  output_index?: number
  message?: { id?: string | undefined; model?: string | undefined; usage?: WireUsage }
  content_block?: Block
  delta?: {
    type?: string
    text?: string
    partial_json?: string
    thinking?: string
    signature?: string
    citation?: { url?: string }
    stop_reason?: string
    stop_sequence?: null
  }
  stop_reason?: string
  incomplete_details?: { reason?: string } | null
  response?: StreamEvent
}

/** Turns a provider's events into the events that the client receives. */
export interface StreamEncoder {
  event(event: StreamEvent): StreamEvent[]
  end(tokens: Tokens): StreamEvent[]
}

/** Serves a client of one API from a provider of another. `request` is always the client's own. */
export interface Translation {
  request(body: RequestBody): Json
  response(body: unknown, tokens: Tokens, request: RequestBody, atMs: number): Json
  stream(request: RequestBody, atMs: number): StreamEncoder
}
