// The requests that run beside an operation, and the check that every acknowledged write was kept.
import { setTimeout as sleep } from 'node:timers/promises'
import { keyOf, stateOf } from './customers.ts'
import { until } from './rig.ts'
import type { Rig, RigNode } from './rig.ts'

const writeEveryMs = 50
const writesPerQuery = 10
const heavyWrites = { count: 10_000, atOnce: 50, everyMs: 50 }

/** Each call is for another customer, which has been idle. */
let lastCustomer = 10_000

export async function ask(node: RigNode, path: string, message: string, payload?: unknown): Promise<unknown> {
  return (await node.post<{ reply: unknown }>('/actors/ask', { path, message, payload })).reply
}

export async function lookUp(node: RigNode): Promise<true> {
  const query = { where: { email: stateOf(7).email } }
  const found = await node.post<{ rows: unknown[]; isComplete?: boolean }>('/entities/query', {
    type: 'customer',
    query,
  })
  if (found.rows.length !== 1 || found.isComplete === false)
    throw new Error(`Wrong result: ${JSON.stringify(found)}`)
  return true
}

export async function untilQueriesAnswer(node: RigNode): Promise<RigNode> {
  await until(() => lookUp(node))
  return node
}

export async function measureUnderTraffic(
  rig: Rig,
  operation: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const acknowledged = new Map<string, number>()
  const requests: Promise<unknown>[] = []
  const failures: string[] = []
  const anyNode = (): RigNode => [...rig.ready][requests.length % rig.ready.size] as RigNode
  const track = (request: Promise<unknown>): number =>
    requests.push(request.catch((error: unknown) => failures.push(String(error))))
  const timer = setInterval(() => {
    const path = `customer/${keyOf(++lastCustomer % rig.size)}`
    track(ask(anyNode(), path, 'credit').then((balance) => acknowledged.set(path, Number(balance))))
    if (lastCustomer % writesPerQuery === 0) track(lookUp(anyNode()))
  }, writeEveryMs)
  await rig.measure(operation, work).finally(() => clearInterval(timer))
  await Promise.all(requests)
  rig.report(`${operation}, failed`, failures.length, `of ${requests.length} requests`)
  for (const failure of new Set(failures).values().take(3)) console.error(failure)
  for (const [path, balance] of acknowledged)
    if (Number(await ask(anyNode(), path, 'balance')) < balance)
      throw new Error(`A write to ${path} was lost`)
}

/** Up to 1,000 writes a second, with which the replicas' indexes must keep up. */
export async function writeHeavily(rig: Rig): Promise<void> {
  const { count, atOnce, everyMs } = heavyWrites
  const [nodes, beganMs] = [[...rig.ready], performance.now()]
  const write = (_: unknown, index: number): Promise<unknown> =>
    ask(nodes[index % nodes.length] as RigNode, `customer/${keyOf(++lastCustomer % rig.size)}`, 'credit')
  for (let sent = 0; sent < count; sent += atOnce)
    await Promise.all([sleep(everyMs), ...Array.from({ length: atOnce }, write)])
  rig.report('writes before the failover', (1_000 * count) / (performance.now() - beganMs), 'a second')
}
