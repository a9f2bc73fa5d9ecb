// Message traces and their limits.
import { describe, expect, test } from 'vitest'
import { defineActor, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { traceMsMax, tracesMax } from '../../../../runtime/cell/diagnostics/trace.ts'
import { PathPattern } from '../../../../runtime/cell/diagnostics/path-pattern.ts'
import type { Ref } from 'troupe'
import type { TestNode } from 'troupe/testing'
import type { TraceStep } from '../../../../runtime/cell/diagnostics/trace.ts'

const worker = defineActor('worker', {
  on: {
    work: (_self, value: number) => value,
    async slowly(_self, value: number) {
      await Promise.resolve()
      return value
    },
    aside: (self) => self.stash(),
    refuse() {
      throw new Fault('work-refused', 'Cannot work: it will not', { hint: 'Wait.' })
    },
    crash() {
      throw new Error('broken')
    },
    later: (self, ms: number) => self.after(ms, 'work', 1),
    sendOn: (_self, to: Ref) => to.tell('work', 5),
  },
})

interface Watched {
  readonly steps: TraceStep[]
  readonly ends: number[]
  readonly stop: () => void
}

function trace(node: TestNode, path: string, { forMs }): Watched {
  const steps: TraceStep[] = []
  const ends: number[] = []
  const { stop } = node.runtime.traces.start(node.runtime.guardian, {
    pattern: new PathPattern(path),
    forMs,
    step: (_cell, step) => steps.push(step),
    ended: () => ends.push(node.clock.now()),
  })
  return { steps, ends, stop }
}

const many = { forMs: 1_000 }
const shown = (steps: TraceStep[]): string[] =>
  steps.map(({ kind, from, message, isAsk, outcome }) =>
    [kind, from === '' ? '-' : from, isAsk ? `${message}?` : message, outcome].join(' ').trim(),
  )

test("records each message's send and outcome", async () => {
  await using node = await startTestNode()
  const ref: Ref = await node.spawn(worker, 'w')
  const other = await node.spawn(worker, 'o')
  const { steps } = trace(node, 'w', many)
  ref.tell('work', 1)
  await ref.ask('slowly', 2)
  for (const name of ['aside', 'refuse', 'nonsense']) {
    ref.tell(name)
    await node.settle()
  }
  await ref.ask('refuse').catch(() => undefined)
  other.tell('sendOn', ref)
  await node.settle()
  ref.tell('later', 7)
  await node.advance(7)
  expect(shown(steps)).toEqual([
    'sent - work',
    'sent - slowly?',
    'handled - work handled',
    'handled - slowly? handled',
    'sent - aside',
    'handled - aside stashed',
    'sent - refuse',
    'handled - refuse handler-failed',
    'sent - nonsense',
    'handled - nonsense message-unknown',
    'sent - refuse?',
    'handled - refuse? work-refused',
    'sent o work',
    'handled o work handled',
    'sent - later',
    'handled - later handled',
    'sent w work',
    'handled w work handled',
  ])
  expect(steps.at(-1)).toMatchObject({ payload: 1, reply: 1, tookMs: 0 })
})

test("ignores other actors' messages", async () => {
  await using node = await startTestNode()
  const [, other] = await Promise.all([node.spawn(worker, 'w'), node.spawn(worker, 'o')])
  const { steps } = trace(node, 'w', many)
  await other.ask('work', 1)
  expect(steps).toEqual([])
})

describe('bounds', () => {
  test('ends once at the time limit', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(worker, 'w')
    const { steps, ends } = trace(node, 'w', { forMs: 50 })
    await node.advance(49)
    await ref.ask('work', 1)
    await node.advance(1)
    await ref.ask('work', 2)
    expect([steps.length, ends]).toEqual([2, [50]])
  })

  test('a trace can be ended early, and only once', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(worker, 'w')
    const { steps, ends, stop } = trace(node, 'w', many)
    stop()
    stop()
    await ref.ask('work', 1)
    expect([steps, ends, node.runtime.host.timers.count]).toEqual([[], [0], 0])
  })

  test('two traces of one actor end independently', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(worker, 'w')
    const [short, long] = [trace(node, 'w', { forMs: 100 }), trace(node, 'w', many)]
    await ref.ask('work', 0)
    short.stop()
    await ref.ask('work', 1)
    expect([short.steps.length, long.steps.length]).toEqual([2, 4])
  })

  test('a trace survives a restart', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(worker, 'w')
    const { steps } = trace(node, 'w', many)
    ref.tell('crash')
    await ref.ask('work', 1)
    expect(shown(steps)).toContain('handled - crash handler-failed')
    expect(shown(steps)).toContain('handled - work? handled')
  })

  test(`no more than ${tracesMax} run at once`, async () => {
    await using node = await startTestNode()
    await node.spawn(worker, 'w')
    for (let i = 0; i < tracesMax; i++) trace(node, 'w', many)
    expect(() => trace(node, 'w', many)).toThrow(expect.objectContaining({ code: 'traces-full' }))
    await node.advance(1_000)
    expect(node.runtime.traces.count).toBe(0)
  })

  for (const bounds of [{ forMs: 0 }, { forMs: traceMsMax + 1 }, { forMs: Number.NaN }]) {
    test(`${bounds.forMs} ms are refused`, async () => {
      await using node = await startTestNode()
      await node.spawn(worker, 'w')
      expect(() => trace(node, 'w', bounds)).toThrow(expect.objectContaining({ code: 'trace-invalid' }))
      expect(node.runtime.traces.count).toBe(0)
    })
  }
})

test.each([
  ['yard/**', 'yard yard/a yard/a/crane'],
  ['yard/*', 'yard/a'],
  ['**/crane', 'yard/a/crane crane'],
  ['y*d*', 'yard yards'],
  ['yard/**/a', 'yard/a'],
  ['yard', 'yard'],
])('the pattern %s matches %s', (text, matched) => {
  const paths = ['yard', 'yards', 'yard/a', 'yard/a/crane', 'crane']
  const pattern = new PathPattern(text)
  expect(paths.filter((path) => pattern.matches(path)).join(' ')).toBe(matched)
  expect(matched.split(' ').every((path) => pattern.mayMatchWithin(path.split('/')[0]))).toBe(true)
})
