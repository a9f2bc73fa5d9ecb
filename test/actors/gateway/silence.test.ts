// The wait for a silent provider runs on the node's clock.
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { Provider } from '../../../actors/gateway/providers/provider.ts'
import { AppClock } from '../../../node/platform/app-clock.ts'
import { ManualClock } from '../../../scenarios/testing/index.ts'
import { startStrictProvider } from './strict-providers.ts'

test.for([
  [true, 120_000],
  [false, 600_000],
])(
  'with stream: %s, gives up %i ms after the latest data',
  { timeout: 60_000 },
  async ([stream, limitMs], { onTestFinished }) => {
    const arrival = Promise.withResolvers()
    const { url, close } = await startStrictProvider((_body, _text, response) => arrival.resolve(response))
    onTestFinished(close)
    const clock = new ManualClock()
    const provider = new Provider('p', { url }, async () => '', new AppClock(clock))
    const posted = provider.post('chat', { stream, messages: [] }, new AbortController().signal)
    const upstream = await arrival.promise
    await clock.advance(limitMs - 1)
    upstream.write(' ')
    const response = await posted
    const failed = once(response, 'error')
    await clock.advance(limitMs - 1)
    expect(response.destroyed).toBe(false)
    await clock.advance(1)
    expect(await failed).toMatchObject([{ details: { isTimeout: true } }])
  },
)
