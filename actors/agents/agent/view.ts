// What watchers and queries see of an agent. A task's context is left out, and so is reasoning unless the agent shows it.
import { activeEntry, openingOf, turnsOf } from './state.ts'
import type { FaultRecord } from 'troupe'
import type { ChatMessage, ReplyPart } from 'troupe/gateway'
import type { AgentState, Entry } from './state.ts'
import type {
  AgentApproval,
  AgentRun,
  AgentSpec,
  AgentSummary,
  AgentTurn,
  AgentView,
  WatchedTurn,
} from './types.ts'

/** Turns leave the view and the state in batches, because each removal sends watchers the whole view. */
export const batchTurns = 20
/** The view is computed after every event, so it omits older turns even while the model still sees them. */
const recentTurns = 80

/** What an AI SDK tool declares for pages. */
const traitsOf = (tool: string, spec?: AgentSpec) =>
  (spec?.tools?.[tool] ?? {}) as { type?: unknown; title?: unknown; metadata?: object; inputSchema?: object }

const isDeclared = (tool: string, spec?: AgentSpec): boolean =>
  Object.hasOwn(spec?.tools ?? {}, tool) && traitsOf(tool, spec).type !== 'dynamic'

/** Reasoning that was stored earlier is hidden once the agent no longer shows it. */
function shownParts(parts: readonly ReplyPart[], spec?: AgentSpec): NonNullable<AgentTurn['draftParts']> {
  return Array.from(
    parts.filter(({ type }) => type !== 'reasoning' || spec?.showsReasoning),
    (part) => (part.type === 'call-draft' ? { ...part, isDeclared: isDeclared(part.tool, spec) } : part),
  )
}

const textOf = ({ content }: ChatMessage): string => (typeof content === 'string' ? content : '')

/** Models reuse their call ids, so an approval names the position that the call's result will have. */
export const approvalId = (taskId: string, position: number): string => `${taskId}/${position}`

/** A call has one more approval for each attempt with an unknown outcome. */
export const approvalsOf = (id: string, approvals: readonly AgentApproval[] = []): AgentApproval[] =>
  approvals.filter((one) => one.id === id || one.id.startsWith(`${id}.`))

export function repliesOf(
  id: string,
  { transcript, approvals, costsUsd, details, preliminary }: AgentRun,
  spec?: AgentSpec,
): AgentTurn['replies'] {
  const replies: AgentTurn['replies'] = []
  for (const [index, message] of transcript.entries()) {
    if (message.role !== 'assistant') continue
    const calls = Array.from(message.tool_calls ?? [], ({ function: call }, offset) => {
      const position = index + 1 + offset
      const result = transcript[position]
      const { title, metadata, inputSchema } = traitsOf(call.name, spec)
      const approval = approvalsOf(approvalId(id, position), approvals).at(-1)
      return {
        tool: call.name,
        arguments: call.arguments,
        // Before release 0.4.0, only its text showed that a call had failed.
        ...(result && {
          result: textOf(result),
          outcome: textOf(result).startsWith('Error:') ? ('error' as const) : ('text' as const),
        }),
        ...details?.[position],
        ...(preliminary && position === transcript.length && { preliminary }),
        ...(inputSchema && metadata && { metadata }),
        ...(typeof title === 'string' && { title }),
        ...(isDeclared(call.name, spec) && { isDeclared: true }),
        ...(approval && {
          approval: {
            id: approval.id,
            ...((approval.tool !== call.name || approval.arguments !== call.arguments) && {
              childCall: { tool: approval.tool, arguments: approval.arguments },
            }),
            ...(approval.decision && { isApproved: approval.decision.isApproved }),
          },
        }),
        ...(approval?.decision && { decision: { ...approval.decision } }),
      }
    })
    const { parts } = details?.[index] ?? {}
    replies.push({
      text: textOf(message),
      ...(parts && { parts: shownParts(parts, spec) }),
      calls,
      costUsd: costsUsd?.[replies.length] ?? null,
    })
  }
  return replies
}

export function turnOf(
  { task: { id, prompt, files, messageId, display }, run }: Entry,
  spec: AgentSpec,
): AgentTurn {
  const {
    status,
    draft = '',
    spentUsd,
    isTruncated = false,
    waitingFor,
    fault,
    draftParts,
    shortenedTurns,
  } = run
  const approval = status === 'paused' ? run.approvals?.find(({ decision }) => !decision) : undefined
  return {
    id,
    prompt,
    ...(files && {
      files: files.map(({ filename = '' }) => filename),
      fileTypes: files.map(({ url }) => url.slice('data:'.length, url.indexOf(';'))),
    }),
    ...(messageId && { messageId }),
    ...(shortenedTurns && { shortenedTurns }),
    ...(display && { display }),
    ...(draftParts && { draftParts: shownParts(draftParts, spec) }),
    status,
    replies: repliesOf(id, run, spec),
    draft,
    spentUsd,
    isTruncated,
    ...(approval && { approval: { ...approval } }),
    ...(waitingFor && { waitingFor }),
    ...(fault && { fault }),
  }
}

export function viewOf(state: AgentState, spec: AgentSpec): AgentView {
  const turns = turnsOf(state)
  const excess = Math.max(0, turns.length - recentTurns)
  const omitted = new Set(turns.slice(0, excess - (excess % batchTurns)))
  const earlier = omitted.size + (state.archive?.turns ?? 0)
  return {
    turns: [...state.tasks.values()]
      .filter((entry) => !omitted.has(entry))
      .map((entry) => turnOf(entry, spec)),
    ...(earlier > 0 && { before: `${earlier}:` }),
  }
}

const masked = ({ code }: FaultRecord, message: string): FaultRecord => ({ code, message, hint: '' })

/** The failures that a customer can avoid with another message. */
const publicCauses: Record<string, string> = {
  'model-spend-exceeded': 'The message or its answer is too long',
  'agent-refused': 'The model refused to answer',
  'model-request-rejected': 'The model did not accept the message',
}

function pick<T extends object, K extends keyof T>(value: T, keys: readonly K[]): Pick<T, K> {
  return Object.fromEntries(keys.filter((key) => key in value).map((key) => [key, value[key]])) as Pick<T, K>
}

type Call = AgentTurn['replies'][number]['calls'][number]

function publicResultOf(call: Call): Pick<Call, 'preliminary' | 'result' | 'wholeResult' | 'resultFile'> {
  if (call.outcome === 'error' || call.outcome === 'denied')
    return { result: 'Error: the call has no result.' }
  return call.isPrivate
    ? { result: 'null' }
    : pick(call, ['preliminary', 'result', 'wholeResult', 'resultFile'])
}

/** Lists what a customer may see, so that a new field is private until it is added here. */
export function forCustomer(view: AgentView): AgentView<WatchedTurn> {
  const turns = Array.from(
    view.turns,
    ({ id, prompt, files, status, replies, draft, isTruncated, approval, waitingFor, fault, ...turn }) => ({
      id,
      prompt,
      status,
      draft,
      isTruncated,
      ...pick(turn, ['messageId', 'fileTypes', 'shortenedTurns', 'draftParts', 'display']),
      replies: Array.from(replies, (reply) => ({
        ...pick(reply, ['text', 'parts']),
        costUsd: null,
        calls: Array.from(reply.calls, (call) => ({
          ...pick(call, [
            'tool',
            'title',
            'metadata',
            'arguments',
            'input',
            'outcome',
            'isDeclared',
            'approval',
          ]),
          ...publicResultOf(call),
        })),
      })),
      ...(files && { files }),
      ...(approval && { approval }),
      ...(waitingFor && {
        waitingFor: masked(waitingFor, approval ? 'Waiting for approval' : 'The answer is delayed'),
      }),
      ...(fault && { fault: masked(fault, publicCauses[fault.code] ?? 'The answer was not finished') }),
    }),
  )
  return { ...view, turns }
}

/** The row of an agent that declares `index`. Whoever may query sees every field, so it has no staff data. */
export function listingOf(
  state: AgentState & { key: string },
  spec: AgentSpec,
): Omit<AgentSummary, 'spentUsd'> | undefined {
  const summary = summaryOf(state)
  const [first] = state.tasks.values()
  if (summary === undefined || first === undefined) return undefined
  const { status, turns, startedAtMs } = summary
  const { owner, title, body } = state.opening ?? openingOf(first.task)
  return {
    owner,
    title,
    ...spec.index?.({ key: state.key, owner, title, body }),
    status,
    cause: '',
    turns,
    startedAtMs,
  }
}

export function summaryOf(state: AgentState): AgentSummary | undefined {
  const { tasks, archive, abandonedUsd = 0 } = state
  const entries = [...tasks.values()]
  const last = entries.at(-1)
  if (last === undefined) return undefined
  const { run } = activeEntry(state) ?? last
  return {
    status: run.status,
    cause: (run.waitingFor ?? run.fault)?.message ?? '',
    turns: entries.length + (archive?.turns ?? 0),
    spentUsd: abandonedUsd + entries.reduce((sum, entry) => sum + entry.run.spentUsd, archive?.spentUsd ?? 0),
    startedAtMs: last.task.atMs ?? 0,
  }
}
