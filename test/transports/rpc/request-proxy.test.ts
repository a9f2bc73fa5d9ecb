// Tests proxying of requests across the node boundary.
import { expect, test } from 'vitest'
import { RemoteOrigin, remoteChainMax } from '../../../transports/rpc/remote-origin.ts'
import { expandChain, ProxiedAsk, ProxiedOffer } from '../../../transports/rpc/request-proxy.ts'
import { offerGraceMsMax } from '../../../transports/rpc/remote-offer.ts'
import { ReplyTable } from '../../../transports/rpc/reply-table.ts'
import type { RemoteOffer } from '../../../transports/routing/routed-message.ts'

class Asker {
  nowMs = 0
  readonly heard: unknown[] = []

  origin(thread: number, chain: readonly number[] = []): RemoteOrigin {
    return new RemoteOrigin(
      { thread, id: 5, dueMs: 100, chain },
      {
        nowMs: () => this.nowMs,
        reply: (ask, reply) => this.heard.push([ask.thread, ask.id, reply]),
        refuse: (ask, fault) => this.heard.push([ask.thread, ask.id, fault]),
        causeOf: () => undefined,
      },
    )
  }

  offer(replyTo: number): RemoteOffer {
    const settle = (reply: unknown): void => void this.heard.push(reply)
    return { replyTo, id: 6, dueMs: 100, settle, refuse: settle } as unknown as RemoteOffer
  }
}

test('relays the reply with the original request id', () => {
  const asker = new Asker()
  const replies = new ReplyTable()
  const id = replies.open(new ProxiedAsk(asker.origin(-3)), 1)
  expect(replies.take(id, -9)).toBe(undefined)
  replies.take(id, 1)?.settle('yes')
  expect(asker.heard).toEqual([[-3, 5, 'yes']])
})

test('expires with the caller, and for an offer after the grace period', () => {
  const asker = new Asker()
  const replies = new ReplyTable()
  const ask = replies.open(new ProxiedAsk(asker.origin(-3)), 1)
  const offer = replies.open(new ProxiedOffer(asker.offer(-3), { now: () => asker.nowMs }), 1)
  const over = (): unknown[] => [ask, offer].map((id) => replies.peek(id)?.isOver?.())
  expect(over()).toEqual([false, false])
  asker.nowMs = 100 + offerGraceMsMax
  expect(over()).toEqual([true, false])
  asker.nowMs++
  expect(over()).toEqual([true, true])
})

test('expands proxies in a chain to the original asks', () => {
  const replies = new ReplyTable()
  const id = replies.open(new ProxiedAsk(new Asker().origin(2, [1, 9])), -3)
  const plain = replies.open({ settle: () => undefined, refuse: () => undefined }, -3)
  expect(expandChain([-3, 8, 0, id, 0, plain], 0, replies)).toEqual([-3, 8, 2, 5, 1, 9, 0, plain])
})

test('limits the length of an expanded chain', () => {
  const replies = new ReplyTable()
  const chain = Array.from({ length: remoteChainMax * 2 }, () => 1)
  const id = replies.open(new ProxiedAsk(new Asker().origin(2, chain)), -3)
  expect(expandChain([0, id, 0, id], 0, replies)).toHaveLength(remoteChainMax * 2)
})
