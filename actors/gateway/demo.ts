// Sends demo traffic through two local echo servers, one of which fails at times.
import { startScriptedProvider } from './scripted-provider.ts'
import type { DemoContext } from 'troupe'

export async function config({ signal }: Pick<DemoContext, 'signal'>): Promise<object> {
  const listen = async (failureRate: number) => {
    const provider = await startScriptedProvider(({ messages }) => {
      if (Math.random() < failureRate) throw new Error('Simulated outage')
      return `This is an echo server, not a model. You sent: ${JSON.stringify(messages.at(-1)?.content)}`
    })
    signal.addEventListener('abort', () => void provider.close())
    return { url: provider.url }
  }
  const providers = { unreliable: await listen(0.4), backup: await listen(0) }
  const targets = Object.keys(providers).map((provider) => ({
    provider,
    model: 'echo',
    price: { input: 3, output: 15 },
  }))
  return { providers, models: { echo: { targets } } }
}

export async function start({ call, every }: DemoContext): Promise<void> {
  // The internal key has no budget, because a budget refuses the visitor's own model, whose price is unknown.
  const send = () =>
    call('gateway chat', {
      model: 'echo',
      temperature: 0,
      prompt: `Question ${Math.floor(Math.random() * 50)}`,
    })
  await send()
  every(4_000, send)
}
