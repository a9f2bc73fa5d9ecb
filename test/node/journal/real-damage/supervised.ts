// LevelDB aborts on some damage to its tables. So the node runs in another process, which is restarted on the same
// folder, as the guarantees ask of an operator's supervisor.
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { unclosedMax } from '../../../../node/journal/crash-loop-guard.ts'
import { unharmed } from './damaged-folder.ts'

const start = () => fork(join(import.meta.dirname, 'damage-program.ts'), { execArgv: [] })

/** @returns a function that damages one file of a copy, by default some table, and expects no harm */
export function expectingNoHarm(original: string) {
  let child = start()
  onTestFinished(() => void child.kill())

  async function supervised(order, { seed, file = '.ldb' }, crashes = 0) {
    child.send(order)
    for await (const [{ audit, result }] of on(child, 'message', { close: ['close'] })) {
      if (result !== undefined) return result
      expect.soft(audit, seed).toEqual(unharmed.atOnce)
    }
    expect(child.signalCode, seed).toMatch(/^SIG(ABRT|SEGV|BUS)$/)
    expect(file, 'only a damaged table may abort the process').toMatch(/\.ldb$/)
    expect(crashes).toBeLessThan(unclosedMax)
    child = start()
    return await supervised({ folder: order.folder }, { seed, file }, crashes + 1)
  }

  return async (damage) => {
    using copy = mkdtempDisposableSync(`${original}-`)
    cpSync(original, copy.path, { recursive: true })
    expect.soft(await supervised({ ...damage, folder: copy.path }, damage), damage.seed).toEqual(unharmed)
  }
}
