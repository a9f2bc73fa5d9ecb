// An agent's durable state and the events that change it.
import { hash } from 'node:crypto'
import type { FaultRecord } from 'troupe'
import type { ChatMessage, ReplyPart, ToolCall } from 'troupe/gateway'
import type {
  AgentApproval,
  AgentFile,
  AgentFilePart,
  AgentMessage,
  AgentMessageDetails,
  AgentNote,
  AgentRun,
  AgentTask,
  AgentText,
} from './types.ts'

/** Tasks that one agent keeps, besides the turns of its conversation. The oldest finished task makes room. */
export const agentTasksMax = 32

export interface StoredTask extends AgentTask {
  /** A turn sees the earlier turns, streams its text, and is archived instead of evicted. */
  readonly isTurn?: boolean
  readonly atMs?: number
  readonly caller?: string | undefined
  readonly files?: readonly AgentFile[]
  /** Characters of base64 in the uploads that `files` refer to. */
  readonly uploadedLength?: number
  readonly body?: unknown
  readonly display?: AgentMessage['display']
  readonly messageId?: string
  /** The tool calls of the turns that this turn has replaced. */
  readonly abandonedCalls?: Digest['calls']
  /** The task that runs this task as a tool. */
  readonly parent?: {
    agent: string
    key: string
    id: string
    caller: string | undefined
    mayOutlast?: boolean
  }
}

export interface Entry {
  readonly task: StoredTask
  readonly run: AgentRun
}

export interface AgentState {
  /** In the order of execution. */
  readonly tasks: Map<string, Entry>
  readonly memory: AgentNote[]
  digest?: Digest
  /** The idempotency keys of the tool calls whose outcome is unknown, by a digest of the tool and its input. */
  unknownCalls?: Record<string, string>
  /** The turns that have left the state. They are in the `archived` events. */
  archive?: { readonly turns: number; readonly spentUsd: number }
  /** The fingerprints of their ids and prompts, by which a repeat is recognized. */
  archivedPrompts?: Map<string, string>
  /** The cost of replaced turns. */
  abandonedUsd?: number
  uploads?: Map<string, { length: number; parts: number }>
  /** Kept here once the first turn is archived. */
  opening?: Opening
}

interface Opening {
  readonly owner: string
  readonly title: string
  readonly body: unknown
}

const titleLength = 100

export function openingOf({ caller = '', prompt, files, body }: StoredTask): Opening {
  const title = (prompt.trim() || (files?.[0]?.filename ?? ''))
    .slice(0, titleLength)
    .replace(/\p{Surrogate}$/u, '')
    .toWellFormed()
  return { owner: caller, title, body }
}

export const turnsOf = ({ tasks }: AgentState): Entry[] =>
  [...tasks.values()].filter(({ task }) => task.isTurn)

/** The first tool call that has no result. */
export function pendingCall({ transcript }: AgentRun): ToolCall | undefined {
  const last = transcript.findLastIndex(({ role }) => role === 'assistant')
  return transcript[last]?.tool_calls?.[transcript.length - last - 1]
}

export function answerOf({ status, transcript }: AgentRun): string {
  const content = transcript.at(-1)?.content
  return status === 'completed' && typeof content === 'string' ? content : ''
}

export const fingerprint = (text: string): string => hash('sha256', text, 'base64').slice(0, 12)

/** What the model sees in place of a conversation's first turns. */
export interface Digest {
  readonly turns: number
  readonly summary: string
  readonly calls: readonly { tool: string; text: string; isApproved: boolean }[]
  /** By tool, the calls that no longer fit. */
  readonly counts: readonly [string, number][]
}

export interface Step {
  /** A call of a tool has an unknown outcome. Without a key, it now has a known one. */
  readonly unknownCall?: { readonly signature: string; readonly idempotencyKey?: string }
  readonly message: ChatMessage
  readonly costUsd: number
  readonly isTruncated?: boolean
  /** Leaves the run's `answer` empty, because snapshots and the archive would have the text twice. */
  readonly omitsAnswer?: boolean
  readonly details?: AgentMessageDetails
  readonly files?: readonly AgentFile[]
  /** For each of the message's tool calls, the `input` of its details. */
  readonly inputs?: readonly (string | null)[]
  /** Stored only with a reply, so that one oversized message does not shrink the context for good. */
  readonly digest?: Digest
  /** Results of the message's tool calls, if they must not run. */
  readonly results?: readonly ChatMessage[]
  /** Why the message is not an answer. */
  readonly fault?: FaultRecord
}

/** The step cannot be taken until a person acts. */
export interface Pause {
  readonly cause: FaultRecord
  readonly approval?: AgentApproval
}

/** A step has no result yet: a call has failed or begun. `spentUsd` is the task's total, with failed calls. */
export interface Wait {
  readonly cause?: FaultRecord
  readonly hasBegun?: boolean
  readonly spentUsd: number
}

/** A changed part's `text` follows the first `offset` characters of its earlier text. */
export interface DraftChanges {
  readonly changes: readonly { index: number; offset: number; part: ReplyPart }[]
  /** Discards the draft of a model call that a crash has interrupted. */
  readonly isRestart?: boolean
  readonly preliminary?: AgentRun['preliminary']
}

type Decision = NonNullable<AgentApproval['decision']>

export const isUnfinished = ({ run }: Entry): boolean => run.status === 'running' || run.status === 'paused'

const activeEntries = new WeakMap<AgentState['tasks'], Entry>()

/** The first unfinished task. It stays the first until it ends, so a long conversation is searched once per turn. */
export function activeEntry({ tasks }: AgentState): Entry | undefined {
  const known = activeEntries.get(tasks)
  if (known && isUnfinished(known) && tasks.get(known.task.id) === known) return known
  const entry = tasks.values().find(isUnfinished)
  if (entry) activeEntries.set(tasks, entry)
  return entry
}

/** Caches a function of a turn's messages, which do not change once the turn has finished. */
export function oncePerTurn<T>(compute: (turn: Entry) => T): (turn: Entry) => T {
  const values = new WeakMap<Entry, T>()
  return (turn) => {
    let value = values.get(turn)
    if (value === undefined) {
      value = compute(turn)
      if (!isUnfinished(turn)) values.set(turn, value)
    }
    return value
  }
}

/** An event of one task. Each one ends the wait that came before it. */
function ofTask<P>(apply: (entry: Entry, payload: P, state: AgentState) => void) {
  return (state: AgentState, payload: P & { id: string }): void => {
    const entry = state.tasks.get(payload.id)
    if (entry === undefined) return
    delete entry.run.waitingFor
    apply(entry, payload, state)
  }
}

function clearDraft(run: AgentRun): void {
  delete run.draft
  delete run.draftParts
  delete run.preliminary
}

function started({ tasks }: AgentState, task: StoredTask): void {
  tasks.set(task.id, { task, run: { status: 'running', answer: '', steps: 0, spentUsd: 0, transcript: [] } })
  const evictable = [...tasks.values()].filter((entry) => !entry.task.isTurn)
  if (evictable.length > agentTasksMax) tasks.delete(evictable[0]?.task.id ?? '')
}

function remove(state: AgentState, { id, prompt }: StoredTask): void {
  state.tasks.delete(id)
  state.archivedPrompts ??= new Map()
  state.archivedPrompts.set(fingerprint(id), fingerprint(prompt))
}

export function agentEvents(memoryMax: number) {
  const remembered = ({ memory }: AgentState, note: AgentNote): void => {
    memory.push(note)
    memory.splice(0, memory.length - memoryMax)
  }
  return {
    remembered,
    started,
    attached(state: AgentState, { id, offset, base64 }: AgentFilePart): void {
      const uploads = (state.uploads ??= new Map<string, { length: number; parts: number }>())
      uploads.set(id, { length: offset + base64.length, parts: (uploads.get(id)?.parts ?? 0) + 1 })
    },
    /** One event, so that no crash removes the old turns without adding the new turn. */
    replaced(state: AgentState, { ids, task }: { ids: string[]; task: StoredTask }): void {
      for (const old of ids.flatMap((id) => state.tasks.get(id) ?? [])) {
        remove(state, old.task)
        state.abandonedUsd = (state.abandonedUsd ?? 0) + old.run.spentUsd
      }
      if ((state.digest?.turns ?? 0) > turnsOf(state).length + (state.archive?.turns ?? 0))
        delete state.digest
      started(state, task)
    },
    drafted: ofTask<DraftChanges>(({ run }, { changes, isRestart, preliminary }) => {
      if (isRestart) clearDraft(run)
      if (preliminary) run.preliminary = preliminary
      for (const { index, offset, part } of changes) {
        const parts = (run.draftParts ??= [])
        const before = parts[index]
        const kept = before && 'text' in before ? before.text.slice(0, offset) : ''
        parts[index] = 'text' in part ? { ...part, text: kept + part.text } : part
      }
    }),
    streamed: ofTask<Omit<AgentText, 'id'>>(({ run }, { offset, text }) => {
      run.draft = (run.draft ?? '').slice(0, offset) + text
    }),
    archived(state: AgentState, entries: Entry[]): void {
      for (const { task, run } of entries) {
        const { turns = 0, spentUsd = 0 } = state.archive ?? {}
        state.opening ??= openingOf(task)
        remove(state, task)
        state.archive = { turns: turns + 1, spentUsd: spentUsd + run.spentUsd }
      }
    },
    waited: ofTask<Wait>(({ run }, { cause, spentUsd, hasBegun }) => {
      if (cause) clearDraft(run)
      Object.assign(run, { spentUsd }, cause && { waitingFor: cause }, hasBegun !== undefined && { hasBegun })
    }),
    paused: ofTask<Pause>(({ run }, { cause, approval }) => {
      clearDraft(run)
      Object.assign(run, { status: 'paused', waitingFor: cause })
      if (approval) (run.approvals ??= []).push({ ...approval })
    }),
    continued: ofTask<{ decision?: Decision }>(({ run }, { decision }) => {
      run.status = 'running'
      delete run.hasBegun
      const approval = run.approvals?.at(-1)
      if (approval && decision) approval.decision = decision
    }),
    stepped: ofTask<Step>(
      (
        { task, run },
        {
          message,
          costUsd,
          isTruncated,
          omitsAnswer,
          results = [],
          fault,
          files,
          digest,
          details,
          inputs = [],
          unknownCall,
        },
        state,
      ) => {
        if (unknownCall?.idempotencyKey !== undefined)
          (state.unknownCalls ??= {})[unknownCall.signature] = unknownCall.idempotencyKey
        else if (unknownCall) Reflect.deleteProperty(state.unknownCalls ?? {}, unknownCall.signature)
        if (digest) state.digest = digest
        if (task.isTurn && state.digest) run.shortenedTurns = state.digest.turns
        const position = run.transcript.length
        if (details) (run.details ??= {})[position] = { ...run.details[position], ...details }
        for (const [index, input] of inputs.entries())
          if (input !== null) (run.details ??= {})[position + 1 + index] = { input }
        if (files) (run.files ??= {})[position] = files
        delete run.hasBegun
        clearDraft(run)
        run.transcript.push(message, ...results)
        run.spentUsd += costUsd
        if (message.role === 'tool') return
        // Snapshots of earlier versions lack the costs of the calls before.
        run.costsUsd = [...(run.costsUsd ?? Array.from({ length: run.steps }, () => null)), costUsd]
        run.steps++
        if (isTruncated && !message.tool_calls) run.isTruncated = true
        if (fault) Object.assign(run, { status: 'failed', fault })
        if (fault || message.tool_calls) return
        run.status = 'completed'
        if (!omitsAnswer) run.answer = answerOf(run)
        if (task.isTurn) return
        const text = `Task: ${task.prompt.slice(0, 1_000)}\nAnswer: ${run.answer.slice(0, 4_000)}`
        remembered(state, { id: `task ${task.id}`, from: 'your earlier work', text: text.toWellFormed() })
      },
    ),
    failed: ofTask<{ fault: FaultRecord }>(({ run }, { fault }) => {
      delete run.preliminary
      Object.assign(run, { status: 'failed', fault })
    }),
  }
}
