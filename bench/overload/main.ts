// The suite `overload`: a noisy user offers three times the capacity, whatever the answers, beside a quiet user.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from '../../index.ts'
import { account } from './account.ts'
import type { Report, Workloads } from '../standalone.ts'

const [capacityMs, loadMs] = [3_000, 20_000]

export const workloads: Workloads = {
  'ask-hot': (report) => measure({ entities: 1, isTransaction: false }, report),
  'ask-many': (report) => measure({ entities: 1_000, isTransaction: false }, report),
  'transaction-hot': (report) => measure({ entities: 1, isTransaction: true }, report),
  'transaction-many': (report) => measure({ entities: 1_000, isTransaction: true }, report),
}

async function measure(
  { entities, isTransaction }: { entities: number; isTransaction: boolean },
  report: Report,
): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-overload-'))
  await using node = await startNode({
    journal: folder.path,
    threads: 1,
    load: [join(import.meta.dirname, 'account.ts')],
  })
  const add = (metric: string, value: number, unit: string): void =>
    report({ peer: 'troupe', metric, value, unit })
  let [sent, succeeded] = [0, 0]
  async function send(caller: string): Promise<boolean> {
    const [payer, payee] = [
      node.entity(account, `customer${sent % 1_000}`),
      node.entity(account, `shop${sent++ % entities}`),
    ]
    const options = { metadata: { caller } }
    const request = isTransaction
      ? node.transact([payer, payee], (_, to) => to.ask('work'), options)
      : payee.ask('work', undefined, options)
    const [{ status }] = await Promise.allSettled([request])
    if (status === 'fulfilled') succeeded++
    return status === 'fulfilled'
  }
  /** Returns when it has sent the last request. */
  async function offer(caller: string, perSecond: number): Promise<Promise<boolean>[]> {
    const answers: Promise<boolean>[] = []
    for (const fromMs = performance.now(); performance.now() - fromMs < loadMs; await sleep(5))
      while (answers.length < (perSecond * (performance.now() - fromMs)) / 1_000) answers.push(send(caller))
    return answers
  }

  for (let warmUp = 0; warmUp < 200; warmUp++) await send('noisy')
  succeeded = 0
  const startMs = performance.now()
  await Promise.all(
    Array.from({ length: 8 }, async () => {
      while (performance.now() - startMs < capacityMs) await send('noisy')
    }),
  )
  const capacity = (1_000 * succeeded) / (performance.now() - startMs)
  add('capacity', capacity, 'per s')

  const [noisy, quiet, atHalf] = await Promise.all([
    offer('noisy', 3 * capacity),
    offer('quiet', 2),
    sleep(loadMs / 2).then(() => succeeded),
  ])
  const endMs = performance.now()
  add('second half', (100 * (succeeded - atHalf)) / ((capacity * loadMs) / 2_000), '% of capacity')
  add('quiet user', (100 * (await Promise.all(quiet)).filter(Boolean).length) / quiet.length, '% answered')
  await Promise.all(noisy)
  while (!(await send('noisy')));
  add('normal after', performance.now() - endMs, 'ms')
}
