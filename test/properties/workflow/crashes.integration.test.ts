// A generated workflow that crashes at any commit ends like the reference.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { defineWorkflow } from 'troupe'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'
import { bodyOf, program, reference, tickMs } from './program.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Program } from './program.ts'

/** The first two restart the run from its journal; after the third it goes on without the write. */
const failures = ['lost', 'unacknowledged', 'refused'] as const

async function play(given: Program, endMs: number, crashAt: number, failure?: (typeof failures)[number]) {
  const journal = new MemoryJournal(new ManualClock())
  const append = journal.append.bind(journal)
  let commits = 0
  journal.append = (record, done) => {
    if (record.kind !== 'commit' || ++commits !== crashAt) return append(record, done)
    const outcome = failure === 'refused' ? 'known' : 'unknown'
    const fail = () => done(new Fault('journal-failed', 'The write failed', { hint: 'Retry.', outcome }))
    return failure === 'unacknowledged' ? append(record, fail) : queueMicrotask(fail)
  }
  await using node = await startTestNode({ journal })
  const effects = new Map<string, string>()
  const run = node.entity(defineWorkflow('flow', bodyOf(given, effects)), 'one', { idleMs: tickMs / 2 })
  const inputs = [
    { atMs: 0, send: () => run.ask('start') },
    ...given.signals.map(({ name, payload, atMs }) => ({
      atMs,
      send: () => run.ask('signal', { name, payload, id: `s${payload}` }),
    })),
    { atMs: given.cancelAtMs, send: () => run.ask('cancel') },
  ]
  // An attempt that the crash has interrupted may have taken effect, although the next one is refused. An operator denies that.
  async function decide() {
    const { fault, steps = [] }: any = await run.ask('status').catch(() => ({}))
    const isInterrupted = steps.some(({ status, attempts }) => status === 'failed' && attempts > 1)
    if (crashAt === 0 || fault?.code !== 'step-uncertain' || !isInterrupted) return
    await run.ask('resume', { forget: true })
    await node.advance(0)
    await decide()
  }
  let nowMs = 0
  for (const { atMs, send } of inputs
    .filter((one) => one.atMs <= endMs)
    .toSorted((a, b) => a.atMs - b.atMs)) {
    await node.advance(atMs - nowMs)
    nowMs = atMs
    if (atMs > 0) await decide()
    // A client repeats the one request that the crash hits.
    await send().catch(send)
  }
  await node.advance(endMs - nowMs + 10_000)
  await decide()
  const { status, result } = await run.ask('status')
  return { commits, outcome: { status, result, effects: [...effects.values()].toSorted() } }
}

test('a crash at any commit does not change how a workflow ends', async () => {
  const property = fc.asyncProperty(program, async (given) => {
    const { endMs, outcome } = reference(given)
    const undisturbed = await play(given, endMs, 0)
    expect(undisturbed.outcome).toEqual(outcome)
    for (let crashAt = 1; crashAt <= undisturbed.commits; crashAt++)
      for (const failure of failures)
        expect((await play(given, endMs, crashAt, failure)).outcome, `${failure} commit ${crashAt}`).toEqual(
          outcome,
        )
  })
  await fc.assert(property, { numRuns: Number(process.env['TEST_RUNS'] ?? 25), endOnFailure: true })
})
