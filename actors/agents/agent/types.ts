// The public types of agents, their tools and their tasks.
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { FaultRecord, Self } from 'troupe'
import type { ChatMessage, ReplyPart } from 'troupe/gateway'

export interface ToolContext<C = unknown> {
  /** From the task. The model can neither read nor change it, so permissions belong here. */
  readonly context: C
  readonly self: Pick<Self, 'ref' | 'lookup' | 'entity' | 'node'>
  /** The id of the user who sent the turn or started the task. */
  readonly caller?: string | undefined
  readonly signal: AbortSignal
  /** The same for every attempt at one call. */
  readonly idempotencyKey: string
}

export type ApprovalRule<Input, C> = {
  rule(input: Input, context: ToolContext<C>): boolean | Promise<boolean>
}['rule']

export interface Tool<C = unknown> {
  readonly description: string
  /** A JSON Schema, which the arguments must match before `run`. `defineTool` takes a Standard Schema. */
  readonly parameters?: {
    readonly type: 'object'
    readonly properties?: Readonly<Record<string, object>> | undefined
    readonly required?: readonly string[] | undefined
  }
  /** Pauses the task before a call with valid arguments, until a person decides. */
  readonly needsApproval?: boolean | ApprovalRule<Record<string, unknown>, C>
  /** A repeat with the same `idempotencyKey` has no further effect, so it needs no new approval. */
  readonly isIdempotent?: boolean
  /** The result, or the message of what it throws, goes to the model. */
  run(input: Record<string, unknown>, context: ToolContext<C>): unknown
}

/**
 * What the AI SDK's `tool()` returns. `execute` gets an empty list of `messages`, and the model gets only the last
 * value of a generator. A tool without `execute`, which would run in the browser or at the provider, fails the task
 * before the first model call. If the tool has `toModelOutput`, the model gets only what that function returns, also in
 * later turns, summaries and `recall`. Pages get the tool's own result. If the function throws, the error is logged,
 * and the model learns only that the call succeeded. A file that the function names by URL is not downloaded.
 */
export interface SdkTool {
  readonly description?: unknown
  readonly inputSchema: object
  readonly execute?: unknown
  readonly isIdempotent?: boolean
}

/** An image, a PDF or UTF-8 text, as a base64 data URL. */
export interface AgentFile {
  readonly filename?: string
  readonly url: string
}

/** A part of a large image or PDF. A message refers to the whole file with the URL `data:TYPE;upload,ID`. */
export interface AgentFilePart {
  readonly id: string
  /** The characters of base64 before this part. */
  readonly offset: number
  readonly base64: string
}

/**
 * `tools` lists the server's tools that the agent may call, and `needsApproval` those that a person must approve. A
 * thread's agents of one type share an MCP session, which is renewed if the server ends it. From an MCP tool, the model
 * gets text, resources, links, images and PDFs, and a note for other content.
 */
export type McpServer = {
  readonly tools: readonly string[]
  readonly needsApproval?: readonly string[]
  readonly idempotent?: readonly string[]
} & (
  | { readonly command: string; readonly args?: string[]; readonly env?: Record<string, string> }
  | { readonly url: string; readonly headers?: Record<string, string> }
)

/** Each defaults to the provider's. A task's options override the agent's. */
export interface Sampling {
  readonly temperature?: number
  readonly topP?: number
  readonly seed?: number
  readonly stop?: readonly string[]
  readonly presencePenalty?: number
  readonly frequencyPenalty?: number
  readonly reasoningEffort?: string
}

/** What `prepareStep` changes for one model call. */
export interface AgentStepSettings {
  readonly instructions?: string
  readonly model?: string
  /** The model is offered only these tools, and its calls of other tools are refused. */
  readonly activeTools?: readonly string[]
}

/** What is stored about a message of the transcript, besides the text that the model reads. */
export interface AgentMessageDetails {
  /** A reply's parts in order, unless it is one text that is followed by the tool calls. */
  readonly parts?: readonly ReplyPart[]
  /** The JSON of an AI SDK tool's input, if its schema has changed the arguments, for example with a default. */
  readonly input?: string
  readonly activeTools?: readonly string[]
  /** Whether a tool returned text or another value, failed, or was denied. */
  readonly outcome?: 'text' | 'json' | 'error' | 'denied'
  /** The start of a tool's result, if the model got the text of `toModelOutput` instead. */
  readonly result?: string
  /** A tool's result, if it is longer than what a model gets. */
  readonly wholeResult?: string
  /** Replaces a large `wholeResult`. Pass it to `history` as `file`. */
  readonly resultFile?: string
  /** Only the model and staff see the result. */
  readonly isPrivate?: boolean
}

export interface AgentSpec<C = unknown, Body = unknown, Fields = unknown> extends Sampling {
  /** Validates a message's `body`. Without a schema, the body is ignored. */
  readonly body?: StandardSchemaV1<unknown, Body>
  /** Runs before each model call. `stepNumber` starts at 0 in each turn. A task from `start` has no body. */
  prepareStep?(
    step: { readonly stepNumber: number; readonly body: Body | undefined },
    context: ToolContext<C>,
  ): AgentStepSettings | undefined | Promise<AgentStepSettings | undefined>
  /**
   * Stores the model's reasoning, and shows it to every watcher. Default false. OpenAI sends it only if the agent also
   * sets `reasoningEffort`.
   */
  readonly showsReasoning?: boolean
  /**
   * Adds the tool `recall`, which searches the turns and notes that have left the context. Default false. Customers do
   * not see that tool's results.
   */
  readonly recalls?: boolean
  /**
   * Returns the app's own query fields, from the conversation's first message. Declaring it makes the index fit for
   * customers: rows get `owner` and `title`, and have neither costs nor raw errors.
   */
  index?(first: {
    readonly key: string
    readonly owner: string
    readonly title: string
    readonly body: Body | undefined
  }): Fields & Record<string, string | number | boolean | null | readonly string[]>
  /** Raise it when `index` computes other values for existing conversations. Default 1. */
  readonly indexVersion?: number
  /** A gateway alias. A task can override it. */
  readonly model?: string
  readonly instructions: string
  readonly tools?: Readonly<Record<string, Tool<C> | SdkTool>>
  readonly mcp?: readonly McpServer[]
  /** Earlier answers and received messages that a new task sees. Default 20. */
  readonly memoryMax?: number
  /** Model calls per task. Default 10. */
  readonly stepsMax?: number
  /** Dollars per task, at the gateway's prices. Default 1. */
  readonly spendUsdMax?: number
  /** Per model call. Default 2,048. */
  readonly outputTokensMax?: number
  /** The tools' context for a turn, from the entity's key and the id of the client that sent it. */
  context?(turn: { readonly key: string; readonly caller: string | undefined }): C
  /**
   * Characters of earlier turns that the model sees. Default 400,000. The context is shorter if the model or
   * `spendUsdMax` requires that, or if the turns take over 2.4 million characters to store, which many long tool
   * results can cause.
   */
  readonly contextLengthMax?: number
  /**
   * Returns the summary that replaces the previous one and these messages. Default: excerpts. It can call a model with
   * `chat`.
   */
  compact?(
    old: { readonly summary: string; readonly messages: readonly ChatMessage[] },
    context: ToolContext<C>,
  ): string | Promise<string>
  /** Watchers with this role, or the role `view`, also see notes, raw errors and costs. */
  readonly staffRole?: string
  /** How long a step waits, in all, for an unavailable provider or tool. Default: without limit. */
  readonly outageMsMax?: number
  /** Default 120,000. */
  readonly toolTimeoutMs?: number
}

export interface AgentTask<C = unknown> extends Sampling {
  /** Starting the same id again returns the existing task. */
  readonly id: string
  readonly prompt: string
  readonly context?: C
  /** Comes before the instructions, so that different agents share a provider's prefix cache. */
  readonly preamble?: string
  /** Whether the task sees the agent's memory. Default true. */
  readonly usesMemory?: boolean
  readonly model?: string
  /** An image URL or data URL, for vision models. */
  readonly image?: string | undefined
  /** Can only lower the agent's limit. */
  readonly spendUsdMax?: number
  /** Replaces the agent's limit per model call. */
  readonly outputTokensMax?: number | undefined
  /** A JSON Schema for the answer, sent as structured output and validated. Such a task has no tools. */
  readonly schema?: object | undefined
}

export interface AgentNote {
  /** A note is ignored while one with the same id is in memory. */
  readonly id: string
  readonly from: string
  readonly text: string
}

export interface AgentMessage {
  /** Sending the same id and text again has no effect. */
  readonly id: string
  readonly text: string
  readonly files?: readonly AgentFile[]
  /** Checked against the agent's `body` schema. */
  readonly body?: unknown
  /** The first id of a message to remove with all later turns. A file with an empty `url` is taken from it by name. */
  readonly replaces?: string
  /** What only pages show: the message's metadata, and its parts in order. `text` is the text parts, joined by line breaks. */
  readonly display?: {
    readonly metadata?: unknown
    readonly parts: readonly (
      | { readonly type: 'text'; readonly length: number }
      | {
          readonly type: 'file'
          /** The types of the part and of its data URL. The agent itself stores all text as `text/plain`. */
          readonly mediaType?: string
          readonly urlType?: string
          readonly isUnnamed?: boolean
        }
      | { readonly type: `data-${string}`; readonly data: unknown }
    )[]
  }
}

export interface AgentDecision {
  /** The id of the approval. */
  readonly id: string
  readonly isApproved: boolean
  /** A note for staff. Neither the model nor a customer sees it. */
  readonly reason?: string
}

export interface AgentApproval {
  readonly id: string
  readonly tool: string
  /** JSON, as the model wrote it. */
  readonly arguments: string
  decision?: {
    readonly isApproved: boolean
    readonly reason: string
    readonly by: string
    readonly atMs: number
  }
}

/** The event `streamed`. `text` replaces all of the reply from `offset` on; a repeated model call starts at 0 again. */
export interface AgentText {
  /** The turn. */
  readonly id: string
  /** The index in the turn's `replies`. */
  readonly reply: number
  readonly offset: number
  readonly text: string
}

export interface AgentTurn extends Readonly<Pick<AgentRun, 'status' | 'spentUsd' | 'waitingFor' | 'fault'>> {
  readonly id: string
  readonly prompt: string
  /** The id of the message that this turn has replaced, by which the page still knows it. */
  readonly messageId?: string
  /** How many earlier turns the model saw only in shortened form. */
  readonly shortenedTurns?: number
  /** The parts of the draft, unless it is only text. */
  readonly draftParts?: readonly (ReplyPart & { readonly isDeclared?: boolean })[]
  readonly display?: AgentMessage['display']
  /** The media types of the attachments. */
  readonly fileTypes?: readonly string[]
  /** The names of the attachments. */
  readonly files?: readonly string[]
  /** One for each finished model call. The last reply of a completed turn is its answer. */
  readonly replies: {
    readonly text: string
    readonly costUsd: number | null
    readonly parts?: readonly ReplyPart[]
    readonly calls: readonly (Omit<AgentApproval, 'id'> &
      Pick<AgentMessageDetails, 'input' | 'outcome' | 'wholeResult' | 'resultFile' | 'isPrivate'> & {
        readonly result?: string
        /** The tool is in the agent's `tools`, and is neither dynamic nor an MCP server's. */
        readonly isDeclared?: boolean
        readonly title?: string
        /** The `metadata` of an AI SDK tool. */
        readonly metadata?: object
        readonly preliminary?: AgentRun['preliminary']
        readonly approval?: {
          readonly id: string
          readonly isApproved?: boolean
          /** The call to decide on, if a child agent has made it. */
          readonly childCall?: Pick<AgentApproval, 'tool' | 'arguments'>
        }
      })[]
  }[]
  /** The text of the model call in progress, or of one that was stopped. */
  readonly draft: string
  readonly isTruncated: boolean
  /** The call that is waiting for `decide`. */
  readonly approval?: AgentApproval
}

/** What staff see of an agent: its recent turns and tasks, oldest first. */
export interface AgentView<Turn = AgentTurn> {
  readonly turns: readonly Turn[]
  /** If there are earlier turns: what to pass as `before` to get them. */
  readonly before?: string
  /** The content of the `file` that `history` was asked for. */
  readonly base64?: string
  /** If that file is an upload: the URL with which `send` can use it again. */
  readonly reference?: string
}

/** A turn as any watcher sees it. Only staff get its costs, decisions and raw errors. */
export type WatchedTurn = Omit<AgentTurn, 'spentUsd'> & { readonly spentUsd?: number }

/** The fields by which a query finds agents. */
export type AgentSummary = {
  readonly status: AgentRun['status']
  /** Why the agent waits, or why its last task failed. */
  readonly cause: string
  readonly turns: number
  readonly spentUsd: number
  /** When the latest turn or task was received. */
  readonly startedAtMs: number
  /** The sender and the start of the first message, if the agent declares `index`. Its rows then lack `spentUsd`. */
  readonly owner?: string
  readonly title?: string
}

export interface AgentRun {
  status: 'running' | 'paused' | 'completed' | 'failed'
  answer: string
  /** Whether the answer was cut off at the output limit. */
  isTruncated?: boolean
  steps: number
  spentUsd: number
  /** The model's messages and the tools' results. */
  readonly transcript: ChatMessage[]
  fault?: FaultRecord
  /** Why the task is paused, or is waiting for its model. */
  waitingFor?: FaultRecord
  /** The text of a turn's model call in progress. */
  draft?: string
  draftParts?: ReplyPart[]
  /** The latest value of a generator tool that is still running. */
  preliminary?: { readonly result: string; readonly outcome: 'text' | 'json' }
  /** By position in the transcript. */
  details?: Record<number, AgentMessageDetails>
  shortenedTurns?: number
  /** The cost of each model call. */
  costsUsd?: (number | null)[]
  approvals?: AgentApproval[]
  /** The attachments of tool results, by position in the transcript. */
  files?: Record<number, readonly AgentFile[]>
  /** The approved call was started, and has no outcome yet. */
  hasBegun?: boolean
}

export interface AgentProtocol<C = unknown> {
  start(task: AgentTask<C>): AgentRun
  /** Adds a turn to the conversation. */
  send(message: AgentMessage): void
  status(id: string): AgentRun | undefined
  view(page?: { before?: string | undefined }): AgentView
  /** The same turns without what only staff may see. With `file`, returns an attachment, a generated file or a large result instead. */
  history(page?: { before?: string | undefined; file?: string }): AgentView<WatchedTurn>
  /** Approves or denies the tool call that a task is paused at. */
  decide(decision: AgentDecision): void
  /** Continues a task that a provider's refusal has paused. */
  retry(): void
  remember(note: AgentNote): void
  /** Fails all unfinished tasks with `agent-cancelled`. */
  cancel(): void
}
