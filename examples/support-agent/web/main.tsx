// The customer's page: a login, and the AI SDK's useChat on a Troupe agent.
import { useChat } from '@ai-sdk/react'
import { StrictMode, useRef, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { chatTransport, connect } from 'troupe/client'
import type { UIMessage } from '@ai-sdk/react'
import type { AgentChatTransport } from 'troupe/client'

type Message = UIMessage<{ waitingFor?: string | null; shortenedTurns?: number }>

const client = connect()
const root = createRoot(document.querySelector('main') ?? document.body)

function Chat({ transport, earlier }: { transport: AgentChatTransport; earlier: Message[] }) {
  const { messages, sendMessage, regenerate, status, error } = useChat<Message>({
    transport,
    messages: earlier,
    resume: true,
  })
  const attachment = useRef<HTMLInputElement>(null)
  const isBusy = status === 'submitted' || status === 'streaming'
  const waitingFor = messages.at(-1)?.metadata?.waitingFor
  const send = (form: FormData) =>
    void sendMessage({ text: form.get('text') as string, files: attachment.current?.files ?? [] })
  return (
    <>
      {messages.map(({ id, role, parts, metadata }) => (
        <article key={id} className={role}>
          {parts.map((part, index) => {
            if (part.type === 'text') return <p key={index}>{part.text}</p>
            if (part.type === 'file') return <small key={index}>{part.filename}</small>
            return part.type === 'dynamic-tool' && <code key={index}>{part.toolName}</code>
          })}
          {metadata?.shortenedTurns && <small>The agent saw only excerpts of the oldest messages.</small>}
        </article>
      ))}
      {waitingFor && (
        <output>
          {waitingFor === 'approval-required' ? 'Waiting for approval' : 'The answer is delayed'}
        </output>
      )}
      {error && <p role="alert">{error.message}</p>}
      <form action={send}>
        <input name="text" aria-label="Message" required />
        <input ref={attachment} type="file" aria-label="Attachment" />
        <button disabled={isBusy}>Send</button>
        <button type="button" disabled={!isBusy} onClick={() => void transport.stop()}>
          Stop
        </button>
        <button type="button" disabled={isBusy || messages.length === 0} onClick={() => void regenerate()}>
          Retry
        </button>
      </form>
    </>
  )
}

async function logIn(form: FormData) {
  const name = form.get('name') as string
  await client.login(name, form.get('password') as string)
  localStorage.setItem('customer', name)
  await openChat(name)
}

function Login() {
  const [problem, setProblem] = useState('')
  return (
    <form action={(form) => logIn(form).catch((error: unknown) => setProblem(String(error)))}>
      <input name="name" aria-label="Name" placeholder="Name" />
      <input name="password" type="password" aria-label="Password" placeholder="Password" />
      <button>Log in</button>
      <p role="alert">{problem}</p>
    </form>
  )
}

async function openChat(name: string) {
  const transport = chatTransport(client.entity('support', name))
  root.render(
    <StrictMode>
      <Chat transport={transport} earlier={await transport.messages()} />
    </StrictMode>,
  )
}

const customer = localStorage.getItem('customer')
if (customer) openChat(customer).catch(() => root.render(<Login />))
else root.render(<Login />)
