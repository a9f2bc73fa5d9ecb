// Message accounting: each message is in exactly one counter at all times.
import { expect, test } from 'vitest'
import { defineActor, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { accountOf, isBalanced, tallyOf } from '../../../../runtime/cell/diagnostics/accounting.ts'
import type { Account, Ref } from 'troupe'
import type { TestNode } from 'troupe/testing'

/** Audits from inside each kind of handler and hook. */
function auditing(node: () => TestNode, seen: Account[]) {
  const look = (): void => void seen.push(node().audit())
  return defineActor('auditing', {
    started: look,
    stopping: look,
    down: look,
    on: {
      now: look,
      async later() {
        look()
        await Promise.resolve()
        look()
      },
      aside(self) {
        look()
        self.stash()
        look()
        self.become('open')
      },
      crash() {
        look()
        throw new Error('broken')
      },
    },
    behaviours: {
      open: {
        back(self) {
          self.unstash()
          look()
          self.become()
        },
      },
    },
  })
}

test('counters reconcile at any time, including inside handlers and hooks', async () => {
  const seen: Account[] = []
  await using node: TestNode = await startTestNode()
  const ref: Ref = await node.spawn(auditing(() => node, seen))
  for (const name of ['now', 'later', 'aside', 'back', 'crash', 'later']) ref.tell(name)
  await node.settle()
  ref.stop()
  await node.settle()
  expect(seen).toHaveLength(10)
  for (const account of seen) expect(account).toMatchObject({ isBalanced: true, differences: [] })
  expect(seen.some(({ inHand }) => inHand === 1)).toBe(true)
})

test('each counter tracks its own category', async () => {
  await using node = await startTestNode()
  const gate = Promise.withResolvers<void>()
  const all = defineActor('all', {
    mailbox: { messagesMax: 2 },
    on: {
      handle() {},
      aside: (self) => self.stash(),
      hang: () => gate.promise,
      wait() {},
    },
  })
  const ref: Ref = await node.spawn(all, 'a')
  for (const name of ['handle', 'aside', 'unknown', 'hang']) {
    ref.tell(name)
    await node.settle()
  }
  for (let i = 0; i < 5; i++) ref.tell('wait')
  const books = { accepted: 6, handled: 1, waiting: 2, stashed: 1, inHand: 1, dead: 1, refused: 3 }
  expect(accountOf(node.runtime.cellAt('a')!)).toEqual(books)
  expect(node.audit()).toMatchObject({ ...books, actors: 1, isBalanced: true })
  gate.resolve()
})

test('node totals include terminated actors', async () => {
  await using node = await startTestNode()
  const brief = defineActor('brief', { on: { work() {} } })
  for (let i = 0; i < 10; i++) {
    const ref: Ref = await node.spawn(brief)
    for (const name of ['work', 'nonsense']) ref.tell(name)
    ref.stop()
    ref.tell('work')
    await node.settle()
    ref.tell('work')
  }
  expect(node.audit()).toMatchObject({ actors: 0, accepted: 20, handled: 10, dead: 10, refused: 20 })
  expect(node.audit().deadLetters).toEqual({
    'message-unknown': 10,
    'actor-stopped': 10,
    'actor-unknown': 10,
  })
})

test('totals reconcile after a node is killed', async () => {
  const node = await startTestNode()
  const busy = defineActor('busy', { on: { hang: () => new Promise<void>(() => undefined) } })
  const refs = await Promise.all(Array.from({ length: 5 }, () => node.spawn(busy)))
  for (const ref of refs) for (let i = 0; i < 3; i++) ref.tell('hang')
  await node.settle()
  expect(node.audit()).toMatchObject({ inHand: 5, waiting: 10 })
  await node[Symbol.asyncDispose]()
  expect(node.audit()).toMatchObject({ actors: 0, accepted: 15, handled: 0, dead: 15, isBalanced: true })
})

test('detects missing and double-counted messages', () => {
  const account = { accepted: 15, handled: 1, waiting: 2, stashed: 3, inHand: 4, dead: 5, refused: 99 }
  expect(isBalanced(account)).toBe(true)
  for (const column of ['accepted', 'handled', 'waiting', 'stashed', 'inHand', 'dead'] as const) {
    expect(isBalanced({ ...account, [column]: account[column] + 1 })).toBe(false)
  }
  expect(isBalanced({ ...account, refused: 0 })).toBe(true)
})

test('a tally separates successes from failures and includes terminated children', async () => {
  const worker = defineActor('worker', {
    on: {
      work() {},
      fail() {
        throw new Error('broken')
      },
    },
  })
  const boss = defineActor('boss', {
    on: {
      hire(self, jobs: readonly ('work' | 'fail')[]) {
        const ref = self.spawn(worker, { restart: 'temporary' })
        for (const job of jobs) ref.tell(job)
        ref.stop()
      },
      refuse() {
        throw new Fault('boss-unwilling', 'Cannot: it will not', { hint: 'Ask later.' })
      },
    },
  })
  await using node = await startTestNode()
  const ref = await node.spawn(boss, 'boss')
  const tally = () => tallyOf(node.runtime.cellAt('boss')!)
  await ref.ask('refuse').catch(() => undefined)
  ref.tell('refuse')
  await node.settle()
  expect(tally()).toEqual({ good: 0, failed: 2 })
  ref.tell('hire', ['work', 'work'])
  await node.settle()
  expect(tally()).toEqual({ good: 3, failed: 2 })
  ref.tell('hire', ['work', 'fail'])
  await node.settle()
  expect(tally()).toEqual({ good: 5, failed: 3 })
})
