// Durable workflows: replay, retries, signals, cancellation and compensation.
import { expect, test } from 'vitest'
import { defineWorkflow, workflowResult } from '../../../../index.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../../scenarios/testing/index.ts'
import { movable } from './actors.ts'

const never = () => new Promise(() => {})
const fail = () => Promise.reject(new Error('down'))

async function open(body, journal = new MemoryJournal(new ManualClock())) {
  const node = await startTestNode({ journal })
  return { node, journal, run: node.entity(defineWorkflow('flow', body), 'one', { idleMs: 1_000 }) }
}

test('a crash before any write neither loses nor reorders an effect', async () => {
  let writesMax = 0
  for (let hasCrashed = true; hasCrashed;) {
    writesMax++
    const effects = new Map<string, string>()
    const body = async (flow) => {
      for (const name of ['a', 'b']) {
        await flow.step('do', ({ idempotencyKey }) => effects.set(idempotencyKey, name) && name, {
          compensate: (result, { idempotencyKey }) => effects.set(idempotencyKey, `undo ${result}`),
        })
        await flow.sleep('pause', 10_000)
      }
      await flow.step('last', fail, { needsCompensation: false })
    }
    const { node, journal, run } = await open(body)
    const append = journal.append.bind(journal)
    let writes = 0
    journal.append = (...args) => void (++writes <= writesMax && append(...args))
    run.tell('start')
    await node.advance(60_000)
    hasCrashed = writes > writesMax
    journal.append = append
    const next = await open(body, journal)
    await next.node.advance(120_000)
    expect([...effects.values()]).toEqual(['a', 'b', 'undo b', 'undo a'])
    await expect(workflowResult(next.run)).rejects.toMatchObject({ code: 'step-failed' })
  }
  expect(writesMax).toBeGreaterThan(10)
})

test('a replay keeps results and the winner of a race', async () => {
  let calls = 0
  const { node, run } = await open(async (flow, input) => {
    const list = await flow.step('list', () => [input, ++calls])
    list.push(
      await Promise.race([
        flow.sleep('slow', 200).then(() => 'slow'),
        flow.sleep('fast', 100).then(() => 'fast'),
      ]),
    )
    list.push(await flow.waitFor('go'), await flow.waitFor('go'))
    return list
  })
  for (let count = 0; count < 2; count++) await run.ask('signal', { name: 'go', payload: 'early', id: 'x' })
  await run.ask('start', 'first')
  await run.ask('start', 'first')
  await node.advance(10_000)
  expect(node.runtime.cellAt(run.path)).toBeUndefined()
  const result = workflowResult(run)
  await node.advance(12_000)
  await run.ask('signal', { name: 'go', payload: 'late' })
  expect(await result).toEqual(['first', 1, 'fast', 'early', 'late'])
  await expect(run.ask('signal', { name: 'go' })).rejects.toMatchObject({ code: 'workflow-ended' })
})

test('timeouts and exhausted retries are faults that the workflow can catch', async () => {
  const { node, run } = await open(async (flow) => {
    const outcomes = await Promise.allSettled([
      flow.step('hang', never, { timeoutMs: 100 }),
      flow.step('final', fail, { retry: { when: () => false } }),
      flow.step('flaky', ({ attempt }) => (attempt < 2 ? fail() : 'ok')),
      flow.step('fetch', () => Promise.reject(new TypeError('fetch failed', { cause: new Error('reset') }))),
      flow.waitFor('nothing', { timeoutMs: 100 }),
    ])
    return outcomes.map(({ value, reason }) => value ?? reason.code)
  })
  await run.ask('start')
  await expect(run.ask('signal', null)).rejects.toMatchObject({ code: 'workflow-invalid' })
  await node.advance(10_000)
  const { result, steps } = await run.ask('status')
  expect(result).toEqual(['step-timeout', 'step-failed', 'ok', 'step-failed', 'signal-timeout'])
  expect(steps.map(({ attempts }) => attempts)).toEqual([3, 1, 2, 3, 0])
})

test.each([
  [() => {}, 'workflow-cancelled'],
  [fail, 'compensation-failed'],
])('cancellation also undoes the running step (%#)', async (undo, code) => {
  const log = new Set()
  const { node, run } = await open(async (flow) => {
    await flow.step('a', () => 'a', { compensate: (result) => log.add(result) })
    await flow.step(
      'b',
      ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', () => resolve('b'))),
      {
        compensate: (result) => log.add(result) && undo(),
      },
    )
    await flow.step('c', () => log.add('c'))
  })
  await run.ask('start')
  await node.advance(20_000)
  await run.ask('cancel', 'not needed')
  await node.advance(600_000)
  expect([...log]).toEqual(['b', 'a'])
  await expect(workflowResult(run)).rejects.toMatchObject({ code })
})

test('a run pauses under code that does not match its history, and resumes after a rollback', async () => {
  const calls: string[] = []
  const version = (name) => async (flow) => {
    await flow.step(name, () => calls.push(name))
    await flow.sleep('pause', 5_000)
  }
  const { node, run, journal } = await open(version('old'))
  await run.ask('start')
  await node.settle()
  const changed = await open(version('new'), journal)
  await changed.node.advance(20_000)
  expect(await changed.run.ask('status')).toMatchObject({
    status: 'running',
    fault: { code: 'workflow-diverged' },
  })
  const restored = await open(version('old'), journal)
  await restored.node.advance(120_000)
  expect(await restored.run.ask('status')).toMatchObject({ status: 'completed', fault: undefined })
  expect(calls).toEqual(['old'])
})

test('a move to another thread repeats the running step', async () => {
  await using node = await startTestNode({ threads: 2, load: [`${import.meta.dirname}/actors.ts`] })
  const run = await node.spawn(movable, { name: 'run', place: { thread: 1 } }, 'run')
  await run.ask('start')
  await node.move(run, { thread: 2 })
  expect(await workflowResult(run)).toBe(2)
})
