// Message guarantees and accounting under random workloads.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { checkAccount } from '../../scenarios/testing/checkers/check-account.ts'
import { checkAsk } from '../../scenarios/testing/checkers/check-ask.ts'
import { checkFifo } from '../../scenarios/testing/checkers/check-fifo.ts'
import { checkOnce } from '../../scenarios/testing/checkers/check-once.ts'
import { checkWatch } from '../../scenarios/testing/checkers/check-watch.ts'
import { programs, run } from './program.ts'
import type { History } from '../../scenarios/testing/history/history.ts'
import type { Verdict } from '../../scenarios/testing/checkers/verdict.ts'

const checkers: Record<string, (history: History) => Verdict> = {
  'C-ONCE': checkOnce,
  'C-ACCOUNT': checkAccount,
  'C-ASK': (history) => checkAsk(history, 0),
  'C-FIFO': checkFifo,
  'C-WATCH': checkWatch,
}

test('messages are handled at most once and in order, and each ask and watch completes once', async () => {
  const judged: Record<string, number> = {}
  await fc.assert(
    fc.asyncProperty(programs, async (program) => {
      const history = await run(program)
      for (const [name, check] of Object.entries(checkers)) {
        const { holds, reason } = check(history)
        // A history that never exercises a guarantee proves nothing about it.
        expect(`${name} ${holds === false ? reason : 'kept'}`).toBe(`${name} kept`)
        judged[name] = (judged[name] ?? 0) + (holds === true ? 1 : 0)
      }
    }),
    { numRuns: 1_500 },
  )
  // Most programs must exercise each guarantee.
  for (const name of Object.keys(checkers)) expect(judged[name], name).toBeGreaterThan(1_000)
}, 60_000)

test('the same program and seed produce an identical history', async () => {
  await fc.assert(
    fc.asyncProperty(programs, async (program) => {
      expect(await run(program)).toEqual(await run(program))
    }),
    { numRuns: 30 },
  )
}, 60_000)
