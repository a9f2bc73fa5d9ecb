// What whole transactions cost: four loops of transfers among 40 accounts on three nodes, in simulated time.
import { defineApp, defineEntity, defineRead } from 'troupe'
import { decisionsOf } from '../../runtime/durable/transaction/decisions.ts'
import { pause } from '../../runtime/time/pause.ts'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import { quantile } from '../quantile.ts'
import type { Report } from '../standalone.ts'

const [accounts, phaseMs, statementEveryMs] = [40, 3_000, 100]

const account = defineEntity('account', {
  state: () => ({ balance: 0 }),
  on: { add: ({ state }, amount: number) => void (state.balance += amount) },
})
const balance = defineRead({
  name: 'balance',
  role: 'user',
  run: (_, { sql }) => sql`select sum(balance) from account`,
})

export async function holds(report: Report): Promise<void> {
  await using cluster = new TestCluster({ seed: 1, journal: 'disk' })
  const apps = [defineApp({ name: 'bank', entities: [account], commands: [balance] })]
  await cluster.startAll(['a', 'b', 'c'], { apps })
  await cluster.through(cluster.appsStarted())
  const [{ node }, { clock }] = [cluster.node('a'), cluster]
  const decisions = decisionsOf(node.runtime.host)
  const answer = decisions.answer.bind(decisions)
  let [heldMs, holdFromMs, turn] = [[] as number[], 0, 0]
  decisions.answer = (request) => {
    if (request.hold !== undefined) holdFromMs = clock.now()
    if (request.release !== undefined) heldMs.push(clock.now() - holdFromMs)
    return answer(request)
  }
  const any = () => node.entity(account, `k${(turn++ * 7) % accounts}`)
  const writes = {
    plain: () => any().ask('add', 1),
    transfers: () =>
      node.transact([any(), any()], async (from, to) => [await from.ask('add', -5), await to.ask('add', 5)], {
        retry: true,
      }),
  }
  const timed = async (times: number[], work: () => Promise<unknown>): Promise<void> => {
    const fromMs = clock.now()
    await work()
    times.push(clock.now() - fromMs)
  }

  await node.apps.describe('balance')
  await cluster.through(node.apps.call('balance', {}))
  for (const [name, write, statements] of [
    ['transfers-alone', writes.transfers, 0],
    ['plain-writes', writes.plain, phaseMs / statementEveryMs],
    ['transfers', writes.transfers, phaseMs / statementEveryMs],
  ] as const) {
    const [writeMs, statementMs, untilMs] = [[] as number[], [] as number[], clock.now() + phaseMs]
    heldMs = []
    const writers = Array.from({ length: 4 }, async () => {
      while (clock.now() < untilMs) await timed(writeMs, write)
    })
    const readers = Array.from({ length: statements }, async (_, at) => {
      await pause(clock, at * statementEveryMs)
      await timed(statementMs, () => node.apps.call('balance', {}))
    })
    await cluster.through(Promise.all([...writers, ...readers]), 10 * phaseMs)
    await cluster.advance(phaseMs)
    for (const [metric, times] of Object.entries({ write: writeMs, statement: statementMs, hold: heldMs })) {
      report({ peer: name, metric: `${metric}s`, value: times.length, unit: '' })
      if (times.length > 0) report({ peer: name, metric, value: quantile(times, 0.5), unit: 'ms' })
    }
  }
}
