// A process that changes new and inactive entities until it is killed or stopped. It prints each acknowledged sum.
// Without a first key, it prints the stored sums of the keys that it reads from its input.
import { writeSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { startNode } from 'troupe'
import { ledger, till } from './tills.ts'

const [storage, first] = process.argv.slice(2)
const node: any = await startNode({
  ...JSON.parse(storage!),
  threads: 1,
  load: [new URL('tills.ts', import.meta.url).href],
  log: false,
})
const refOf = (key: number) => node.entity(key % 2 === 0 ? till : ledger, `k${key}`)

if (first === undefined) {
  const keys: number[] = JSON.parse(await text(process.stdin))
  const sums = await Promise.all(keys.map((key) => refOf(key).ask('sum', undefined, { timeoutMs: 60_000 })))
  const { total } = await node.query(till, { count: true, limit: 0, timeoutMs: 60_000 })
  process.stdout.write(JSON.stringify({ sums, total }))
  await node.stop()
} else {
  let [next, isStopping] = [Number(first), false]
  process.on('SIGTERM', () => ((isStopping = true), void node.stop()))
  const add = async (key: number) => {
    const sum = await refOf(key)
      .ask('add', 1)
      .catch(() => undefined)
    if (sum !== undefined) writeSync(1, `${key} ${sum} ${node.entityManager.register.resident}\n`)
  }
  await Promise.all(
    Array.from({ length: 32 }, async () => {
      while (!isStopping) await add(next++).then(() => add(Math.max(0, next - 700)))
    }),
  )
}
