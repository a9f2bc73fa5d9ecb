// Many flipped bits in the tables of a real index, half of them under a running node. LevelDB aborts on a few, so the
// node runs in another process, which is restarted on the same folder as a supervisor would.
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { unclosedMax } from '../../../../node/journal/crash-loop-guard.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { stock, unharmed } from './damaged-folder.ts'

const start = () => fork(join(import.meta.dirname, 'flip-program.ts'), { execArgv: [] })

test('no flip changes an answer, or needs an operator', { timeout: 3_600_000 }, async () => {
  const original = join(temporaryFolder(), 'journal')
  await stock(original)
  let child = start()
  onTestFinished(() => void child.kill())

  async function supervised(order, crashes = 0) {
    child.send(order)
    for await (const [{ audit, result }] of on(child, 'message', { close: ['close'] })) {
      if (result !== undefined) return result
      expect.soft(audit, order.seed).toEqual(unharmed.atOnce)
    }
    expect(child.signalCode, order.seed).toMatch(/^SIG(ABRT|SEGV|BUS)$/)
    expect(crashes).toBeLessThan(unclosedMax)
    child = start()
    return await supervised({ folder: order.folder }, crashes + 1)
  }

  for (let flip = 0; flip < Number(process.env['TEST_RUNS'] ?? 1_000); flip++) {
    using copy = mkdtempDisposableSync(`${original}-`)
    cpSync(original, copy.path, { recursive: true })
    const seed = `${process.env['TEST_SEED'] ?? 1} ${flip}`
    expect
      .soft(await supervised({ folder: copy.path, seed, isRunning: flip % 2 === 1 }), seed)
      .toEqual(unharmed)
  }
})
