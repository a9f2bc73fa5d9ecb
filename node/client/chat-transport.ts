// Connects the AI SDK's `useChat` to an agent. It derives each answer's stream from the watched view.
import { Fault } from '../../runtime/fault.ts'
import { encoder, isOpen, messagesOf } from './chat-parts.ts'
import type { Chunk, Turn, UntypedMessage } from './chat-parts.ts'
import type { Live } from './live.ts'

type View = { turns: readonly Turn[] }
type Approval = { id: string; approved?: boolean | undefined; reason?: string | undefined }

/** An answer that the page is reading. */
interface Answer {
  readonly id: string
  readonly encode: ReturnType<typeof encoder>
}

interface Conversation {
  ask(
    name: 'send' | 'attach' | 'cancel' | 'decide',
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
  sendMessages(options: {
    trigger: string
    messageId?: string | undefined
    body?: object | undefined
    messages: readonly {
      id: string
      role: string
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

/** Characters of files that go inside a message. Larger images and PDFs are uploaded before it, in parts. */
const inlineLength = 1_000_000
const partLength = 800_000

/** `randomUUID` is missing on a page that is served over plain HTTP. */
const newId = (): string => crypto.getRandomValues(new Uint32Array(4)).join('-')

/** `uploaded` has the references of earlier uploads, so that a regenerated message does not store its files again. */
async function uploadLarge(
  agent: Conversation,
  files: readonly { url?: string }[],
  uploaded: Map<string, string>,
): Promise<readonly object[]> {
  if (files.reduce((sum, { url = '' }) => sum + url.length, 0) <= inlineLength) return files
  for (const { url = '' } of files) {
    const [head, type] = /^data:(image\/\w+|application\/pdf);base64,/.exec(url) ?? []
    if (head === undefined || uploaded.has(url)) continue
    const id = newId()
    for (let start = head.length; start < url.length; start += partLength) {
      const part = { id, offset: start - head.length, base64: url.slice(start, start + partLength) }
      await agent.ask('attach', part, { retry: true })
    }
    uploaded.set(url, `data:${type};upload,${id}`)
  }
  return Array.from(files, (file) => ({ ...file, url: uploaded.get(file.url ?? '') ?? file.url }))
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
  const close = () => {
    unsubscribe?.()
    live.close()
  }
  return new ReadableStream({
    start(stream) {
      const startAnswer = () => {
        if (pending[0]) stream.enqueue({ type: 'start', messageId: `${pending[0].id}/answer` })
      }
      startAnswer()
      unsubscribe = live.subscribe(({ status, value, error }) => {
        if (status === 'failed') {
          stream.error(error)
          close()
          return
        }
        while (pending[0]) {
          const { id, encode } = pending[0]
          const turn = value?.turns.find((one) => one.id === id)
          // An error chunk ends the stream, so an earlier answer reports its failure only in its metadata.
          for (const chunk of turn ? encode(turn) : [])
            if (chunk.type !== 'error' || pending.length === 1) stream.enqueue(chunk)
          if (onApproval && turn?.waitingFor?.code === 'approval-required') {
            onApproval(pending[0])
            stream.enqueue({ type: 'finish', finishReason: 'tool-calls' })
            stream.close()
            return close()
          }
          if (turn ? isOpen(turn) : status !== 'live') return
          pending.shift()
          startAnswer()
        }
        stream.close()
        close()
        onEnd?.()
      })
    },
    cancel: close,
  })
}

/**
 * A transport for `useChat` of AI SDK 7. The caller needs `send`, `cancel` and `watch` on the agent's entity.
 * With `typedParts`, the agent's own tools arrive as `tool-NAME` parts, results are values instead of JSON text, and calls
 * have the SDK's approval states. With `approves` too, the user answers approvals with `addToolApprovalResponse`, and needs `decide`.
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
  const answerOf = (id: string): Answer => ({ id, encode: encoder(id, typedParts) })
  const turns = async () => {
    const live = agent.watch()
    try {
      const first = await live[Symbol.asyncIterator]().next()
      return first.done ? [] : first.value.turns
    } finally {
      live.close()
    }
  }
  return {
    async stop() {
      await Promise.allSettled([sending])
      await agent.ask('cancel', {}, { retry: true })
    },
    resumeStreamIsReplay: true,
    async messages<M>() {
      const all = await turns()
      unanswered = new Set(all.filter(isOpen).map(({ id }) => id))
      return all.flatMap((turn) => messagesOf(turn, typedParts, turn === all.at(-1))) as M[]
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
      const message = { id, text, ...(body && { body }), ...(isReplacement && { replaces: storedId }) }
      sending = uploadLarge(agent, files, uploaded).then((sent) =>
        agent.ask('send', { ...message, files: sent }, { retry: true }),
      )
      try {
        await sending
      } catch (error) {
        if (!isReplacement && Fault.is(error) && error.outcome !== 'unknown') refused.push(id)
        throw error
      }
      for (const refusedId of refused.splice(0)) nextAccepted.set(refusedId, storedId)
      unanswered.add(id)
      return follow(agent, [answerOf(id)], onApproval, () => unanswered.delete(id))
    },
    async reconnectToStream() {
      const ids = (await turns())
        .filter((turn) => isOpen(turn) || unanswered.has(turn.id))
        .map(({ id }) => id)
      return ids.length === 0 ? null : follow(agent, ids.map(answerOf), onApproval)
    },
  }
}
