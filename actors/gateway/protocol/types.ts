// The parts of the OpenAI and Anthropic wire formats that the gateway reads. Other fields pass through.

export type Api = 'chat' | 'messages' | 'embeddings'
export type Json = Record<string, unknown>

export interface Tokens {
  input: number
  output: number
}

/** The fields that all three APIs share. */
export interface RequestBody extends Json {
  model: string
  messages?: { role: string; content?: unknown }[]
  stream?: boolean
  stream_options?: { include_usage?: boolean }
  max_tokens?: number | undefined
  max_completion_tokens?: number
  n?: number
}

export interface ToolCall {
  id: string
  type: 'function'
  function: { name: string; arguments: string }
}

export type ChatPart = { type: 'text'; text: string } | { type: 'image_url'; image_url: { url: string } }

export interface ChatMessage {
  role: 'system' | 'developer' | 'user' | 'assistant' | 'tool'
  content?: string | ChatPart[] | null
  refusal?: string | null
  tool_calls?: ToolCall[]
  tool_call_id?: string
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
}

export interface ChatResponse {
  id: string
  model: string
  choices: { message: ChatMessage; finish_reason: string }[]
}

export type Block =
  | { type: 'text'; text: string }
  | { type: 'image'; source: { url?: string; media_type?: string; data?: string } }
  | { type: 'tool_use'; id: string; name: string; input: unknown }
  | { type: 'tool_result'; tool_use_id: string; content?: string | Block[] }
  | { type: 'thinking' | 'redacted_thinking' }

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

/** A chat completion chunk or a Messages event. */
export interface StreamEvent {
  id?: string
  model?: string
  usage?: WireUsage | null
  error?: { message?: string }
  choices?: {
    finish_reason?: string | null
    delta?: {
      content?: string | null
      tool_calls?: { index: number; id?: string; function?: { name?: string; arguments?: string } }[]
    }
  }[]
  type?: string
  index?: number
  message?: { id: string; model: string; usage?: WireUsage }
  content_block?: Block
  delta?: { text?: string; partial_json?: string; stop_reason?: string }
}

/** Turns a provider's events into the text that the client receives. */
export interface StreamEncoder {
  event(event: StreamEvent): string
  end(tokens: Tokens): string
}
