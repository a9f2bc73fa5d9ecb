// A returned message counts as the sender's own only if it was sent, is unchanged, and returns once.
import { expect, test } from 'vitest'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { SentMessages } from '../../../transports/link/sent-messages.ts'
import * as record from '../../../transports/link/record.ts'

const payload = { amount: 5, to: new Map([['ada', new Date(3)]]), bytes: new Uint8Array(100_000) }
const message = { kind: record.tell, to: 'bank', name: 'pay', from: 'shop', flags: 4, payload }

function open() {
  const fenced = []
  const sent = new SentMessages({ refAt: (path) => ({ path }), fence: (paths) => fenced.push(paths) })
  const send = (one) => sent.add({ ...one, payload: new Encoder().admit(one.payload, 'send') })
  return { sent, send, fenced }
}

test('each sent message returns once', () => {
  const { sent, send } = open()
  for (let time = 0; time < 2; time++) send(message)
  const returned = { ...message, flags: message.flags | record.returnedFlag | record.fromPeerFlag }
  expect([1, 2, 3].map(() => sent.take(returned))).toEqual([true, true, false])
})

test.each([
  { kind: record.ask },
  { kind: record.stop },
  { kind: record.kill },
  { to: 'vault' },
  { name: 'refund' },
  { from: 'admin' },
  { flags: 8 },
  { payload: { ...payload, amount: 6 } },
])('a return is not its own after change %#', (change) => {
  const { sent, send } = open()
  send(message)
  expect(sent.take({ ...message, ...change })).toBe(false)
})

test('a fence ends the entries of its path, except for a kill, and a long run asks for fences', () => {
  const { sent, send, fenced } = open()
  const [tell, kill] = [
    { ...message, payload: 1 },
    { kind: record.kill, to: 'bank' },
  ]
  send(kill)
  for (let count = 0; count < 10_000; count++) send(tell)
  expect(fenced).toEqual([['bank']])
  sent.confirm('bank')
  expect([sent.take(tell), sent.take(kill)]).toEqual([false, true])
})
