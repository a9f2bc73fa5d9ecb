// Connects the AI SDK's `useChat` to an agent. It derives each answer's stream from the watched view.
import { Fault } from '../../../runtime/faults/fault.ts'
import { encoder } from './chat-chunks.ts'
import { downloader, newId, uploadLarge, withAttachments } from './chat-files.ts'
import { displayOf, isOpen, messagesOf } from './chat-parts.ts'
import type { Chunk } from './chat-chunks.ts'
import type { Turn, UntypedMessage } from './chat-parts.ts'
import type { Live } from '../live.ts'

type View = { turns: readonly Turn[]; before?: string }
type Approval = { id: string; approved?: boolean | undefined; reason?: string | undefined }

/** An answer that the page is reading. */
interface Answer {
  readonly id: string
  /** Returns what a new state of the turn adds. The turn is missing if it was removed. */
  readonly encode: (turn: Turn | undefined) => Promise<Iterable<Chunk>>
}

interface Conversation {
  ask(
    name: 'send' | 'attach' | 'cancel' | 'decide' | 'history',
    payload: object,
    options: { retry: true },
  ): Promise<unknown>
  watch(): Live<View>
}

export interface AgentChatTransport {
  readonly resumeStreamIsReplay: true
  /**
   * The recent messages, for `useChat({ messages })`. An unfinished answer follows with `resume: true`.
   * With `typedParts`, name the page's `UIMessage` type as `M`.
   */
  messages<M = UntypedMessage>(): Promise<M[]>
  /** The messages before those that were loaded so far, or none at the start of the chat. Needs `history`. */
  earlierMessages<M = UntypedMessage>(): Promise<M[]>
  sendMessages(options: {
    trigger: string
    messageId?: string | undefined
    body?: object | undefined
    messages: readonly {
      id: string
      role: string
      metadata?: unknown
      parts: readonly {
        type: string
        text?: string
        url?: string
        state?: string | undefined
        approval?: Approval | undefined
      }[]
    }[]
  }): Promise<ReadableStream<Chunk>>
  reconnectToStream(): Promise<ReadableStream<Chunk> | null>
  /** Stops the agent. The `stop` of `useChat` only stops reading, because it also runs when a component unmounts. */
  stop(): Promise<void>
}

/**
 * Calls run in order, and the SDK sends an approval only when every call that it shows has an answer or a result.
 * So once a reply has needed approval, the page gets each later call only when the calls before it have finished.
 */
function withoutQueuedCalls(turn: Turn): Turn {
  const reply = turn.replies.at(-1)
  if (!isOpen(turn) || !reply?.calls.some(({ approval }) => approval)) return turn
  const running = reply.calls.findIndex(({ result }) => result === undefined)
  if (running < 0) return turn
  return {
    ...turn,
    replies: [...turn.replies.slice(0, -1), { ...reply, calls: reply.calls.slice(0, running + 1) }],
  }
}

/**
 * Streams answers, one after another. `onEnd` is not called if the reader cancels first.
 * With `onApproval`, the stream ends at a request for approval, because the SDK sends no response while it reads.
 */
function follow(
  agent: Conversation,
  pending: Answer[],
  onApproval: ((answer: Answer) => void) | undefined,
  onEnd?: () => void,
): ReadableStream<Chunk> {
  const live = agent.watch()
  let unsubscribe: (() => void) | undefined
  const closed = new AbortController()
  const close = () => {
    closed.abort()
    unsubscribe?.()
    live.close()
  }
  return new ReadableStream({
    start(stream) {
      const startAnswer = () => {
        if (pending[0]) stream.enqueue({ type: 'start', messageId: `${pending[0].id}/answer` })
      }
      const fail = (error: unknown) => {
        stream.error(error)
        close()
      }
      const show = async ({ status, value, error }: Live<View>['state']) => {
        if (closed.signal.aborted) return
        if (status === 'failed') return fail(error)
        while (pending[0]) {
          const { id, encode } = pending[0]
          const turn = value?.turns.find((one) => one.id === id)
          if (turn === undefined && status !== 'live') return
          // An error chunk ends the stream, so an earlier answer reports its failure only in its metadata.
          for (const chunk of await encode(turn))
            if (chunk.type !== 'error' || pending.length === 1) stream.enqueue(chunk)
          if (onApproval && turn?.waitingFor?.code === 'approval-required') {
            onApproval(pending[0])
            stream.enqueue({ type: 'finish', finishReason: 'tool-calls' })
            stream.close()
            return close()
          }
          if (turn && isOpen(turn)) return
          pending.shift()
          startAnswer()
        }
        stream.close()
        close()
        onEnd?.()
      }
      startAnswer()
      // A state can need a download, and the later states must wait for it.
      let shown = Promise.resolve()
      unsubscribe = live.subscribe((state) => {
        shown = shown.then(() => show(state)).catch(fail)
      })
    },
    cancel: close,
  })
}

/**
 * A transport for `useChat` of AI SDK 7. The caller needs `send`, `cancel` and `watch` on the agent's entity.
 * With `typedParts`, the agent's own tools arrive as `tool-NAME` parts, results are values instead of JSON text, and calls
 * have the SDK's approval states. Attachments, large results and generated files then need `history`.
 * With `approves` too, the user answers approvals with `addToolApprovalResponse`, and needs `decide`.
 */
export function chatTransport(
  entity: { watch(): unknown },
  { approves = false, typedParts = approves }: { typedParts?: boolean; approves?: boolean } = {},
): AgentChatTransport {
  const agent = entity as Conversation
  /** The turns whose whole answer the page may lack. They can end before the chat resumes. */
  let unanswered = new Set<string>()
  /** The page keeps a message that the agent has refused. Editing it must replace the next message that was accepted. */
  const nextAccepted = new Map<string, string>()
  const refused: string[] = []
  let sending: Promise<unknown> = Promise.resolve()
  const uploaded = new Map<string, string>()
  let awaitingApproval: Answer | undefined
  const onApproval = approves ? (answer: Answer) => void (awaitingApproval = answer) : undefined
  /** The ids of the user's messages that this page has loaded or sent. */
  const known = new Set<string>()
  let replacements = 0
  let earlierPosition: string | undefined
  const download = typedParts ? downloader(agent) : (turn: Turn) => Promise.resolve(turn)
  const answerOf = (id: string): Answer => {
    const encode = encoder(id, typedParts)
    const replacementsBefore = replacements
    return {
      id,
      async encode(turn) {
        if (turn) return encode(await download(approves ? withoutQueuedCalls(turn) : turn))
        const isOwnDoing = replacements > replacementsBefore
        return isOwnDoing ? [] : [{ type: 'error', errorText: 'The message was removed in another tab' }]
      },
    }
  }
  const readView = async (): Promise<View> => {
    const live = agent.watch()
    try {
      const first = await live[Symbol.asyncIterator]().next()
      return first.done ? { turns: [] } : first.value
    } finally {
      live.close()
    }
  }
  const load = async ({ turns, before }: View) => {
    const messages = []
    for (const turn of turns) {
      const whole = typedParts ? await withAttachments(agent, await download(turn), uploaded) : turn
      messages.push(...messagesOf(whole, typedParts, turn === turns.at(-1)))
    }
    for (const turn of turns) known.add(turn.messageId ?? turn.id)
    earlierPosition = before
    return messages
  }
  /** A replacement removes all later turns, which must not include any that the user has not seen here. */
  const checkReplaceable = async (messageId: string) => {
    // The page has got its messages in another way, so it is unknown which of them it shows.
    if (!known.has(messageId)) return
    const ids = (await readView()).turns.map((turn) => turn.messageId ?? turn.id)
    if (ids.slice(ids.indexOf(messageId) + 1).every((id) => known.has(id))) return
    throw new Fault('agent-invalid', 'Cannot replace the message: another tab has sent later messages', {
      hint: 'Reload the chat.',
    })
  }
  return {
    async stop() {
      await Promise.allSettled([sending])
      await agent.ask('cancel', {}, { retry: true })
    },
    resumeStreamIsReplay: true,
    async messages<M>() {
      const view = await readView()
      unanswered = new Set(view.turns.filter(isOpen).map(({ id }) => id))
      return (await load(view)) as M[]
    },
    async earlierMessages<M>() {
      if (earlierPosition === undefined) return []
      const page = await agent.ask('history', { before: earlierPosition }, { retry: true })
      return (await load(page as View)) as M[]
    },
    async sendMessages({ trigger, messages, messageId, body }) {
      const last = messages.at(-1)
      const { approval } = last?.parts.findLast(({ state }) => state === 'approval-responded') ?? {}
      const answer = awaitingApproval
      if (approval && answer) {
        await agent.ask(
          'decide',
          { id: approval.id, isApproved: approval.approved, reason: approval.reason },
          { retry: true },
        )
        return follow(agent, [answer], onApproval, () => unanswered.delete(answer.id))
      }
      if (last?.role !== 'user')
        throw new Fault('agent-invalid', 'Cannot use the agent: it takes only messages of the user', {
          hint: 'Tools run on the server, and are approved with "decide" or the option approves.',
        })
      const text = last.parts.flatMap((part) => (part.type === 'text' ? [part.text] : [])).join('\n')
      const files = last.parts.filter(({ type }) => type === 'file')
      unanswered.clear()
      // A replacement has its own id, so that a retried request does not replace the turn a second time.
      const isReplacement = trigger === 'regenerate-message' || messageId !== undefined
      const id = isReplacement ? newId() : last.id
      const storedId = nextAccepted.get(last.id) ?? last.id
      const display = typedParts && displayOf(last)
      const message = {
        id,
        text,
        ...(body && { body }),
        ...(display && { display }),
        ...(isReplacement && { replaces: storedId }),
      }
      const send = async () => {
        const sent = await uploadLarge(agent, files, uploaded)
        if (isReplacement) {
          await checkReplaceable(storedId)
          replacements++
        }
        await agent.ask('send', { ...message, files: sent }, { retry: true })
      }
      sending = send()
      try {
        await sending
      } catch (error) {
        if (!Fault.is(error) || error.outcome === 'unknown') known.add(storedId)
        else if (!isReplacement) refused.push(id)
        throw error
      }
      for (const refusedId of refused.splice(0)) nextAccepted.set(refusedId, storedId)
      known.add(storedId)
      unanswered.add(id)
      return follow(agent, [answerOf(id)], onApproval, () => unanswered.delete(id))
    },
    async reconnectToStream() {
      const ids = (await readView()).turns
        .filter((turn) => isOpen(turn) || unanswered.has(turn.id))
        .map(({ id }) => id)
      return ids.length === 0 ? null : follow(agent, ids.map(answerOf), onApproval)
    },
  }
}
