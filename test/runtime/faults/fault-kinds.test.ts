// A fault's kind depends on who made it, and survives each way in which a fault travels.
import { expect, test } from 'vitest'
import { defineEntity, defineWorkflow, Fault, isOutage } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { statusOf } from '../../../node/server/http/fault-status.ts'
import { Fault as TroupeFault } from '../../../runtime/faults/fault.ts'
import { declaredKindOf } from '../../../runtime/faults/declaration.ts'
import { faultTable } from '../../../runtime/faults/fault-table.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const codes = Object.keys(faultTable)
const codesOf = (kind) => codes.filter((code) => faultTable[code][0] === kind)
const copy = (fault) => Fault.from(JSON.parse(JSON.stringify(fault)))

const till = defineEntity('kinds-till', {
  state: () => ({ booked: 0 }),
  on: {
    book({ state }, { code, details }) {
      if (code !== undefined) throw new Fault(code, 'Cannot book: it is wrong', { hint: 'Fix it.', details })
      state.booked++
    },
    relay: (self, { to, code }) => self.entity(till, to).ask('book', { code }),
    send(self, { to, name, payload }) {
      self.entity(till, to).tell(name, payload, { reliable: true })
      self.entity(till, to).tell('book', {}, { reliable: true })
    },
    booked: ({ state }) => state.booked,
  },
})

/** The codes that keep the sender's next message from arriving. */
async function blocking(node, advance, tried, name = 'book', details?) {
  for (const code of tried)
    node
      .entity(till, `from-${code}`)
      .tell('send', { to: code, name, payload: { to: `far-${code}`, code, details } })
  await advance(10_000)
  const booked = Promise.all(tried.map((code) => node.entity(till, code).ask('booked')))
  await advance(1_000)
  return (await booked).flatMap((count, index) => (count === 1 ? [] : tried[index]))
}

test("Troupe's faults have their declared kind, however they are worded", () => {
  for (const code of codes) {
    const fault = new TroupeFault(code, 'Could not')
    expect([fault, copy(fault)].map(declaredKindOf), code).toEqual([faultTable[code][0], faultTable[code][0]])
    expect(fault.constructor).toBe(Fault)
  }
})

test("an app's code keeps its status when Troupe begins to use that code", () => {
  const faults = [Fault, TroupeFault].map((Class) => copy(new Class('connection-closed', 'Closed')))
  expect(faults.map(statusOf)).toEqual([400, 403])
})

test('a record of an earlier release is read as that release read it', () => {
  const kindOf = (message) => declaredKindOf(Fault.from({ code: 'key-invalid', message, hint: 'Fix it.' }))
  expect(['Cannot ask', 'Wrong key'].map(kindOf)).toEqual(['bug', 'refusal'])
})

test("an app's fault is never a bug", async () => {
  await using node = await startTestNode()
  expect(await blocking(node, (ms) => node.advance(ms), codesOf('bug'))).toEqual([])
  const job = defineWorkflow('kinds-job', (flow, code) =>
    flow.ask(till, 'one', 'book', { code }).catch((fault) => fault.code),
  )
  for (const code of codesOf('bug')) {
    await node.entity(job, code).ask('start', code)
    await node.advance(100)
    expect(await node.entity(job, code).ask('status')).toMatchObject({ status: 'completed', result: code })
  }
})

test('only a declared outage is retried', async () => {
  await using node = await startTestNode()
  const advance = (ms) => node.advance(ms)
  expect(await blocking(node, advance, [...codesOf('outage'), 'journal-unbalanced'])).toEqual([])
  expect(await blocking(node, advance, ['bank-down'], 'book', { isTransient: true })).toEqual(['bank-down'])
  const fault = await node
    .entity(till, 'one')
    .ask('book', { code: 'offer-expired' }, { retry: true })
    .catch(copy)
  expect([isOutage(fault), statusOf(fault)]).toEqual([false, 400])
})

test('the kind travels between nodes', async () => {
  await using cluster = new TestCluster()
  const nodes = []
  for (const name of 'abc') nodes.push((await cluster.start(name)).node)
  for (const node of nodes) node.entity(till, 'known')
  await cluster.advance(5_000)
  const tried = [...codesOf('bug'), ...codesOf('outage')]
  expect(await blocking(nodes[0], (ms) => cluster.advance(ms), tried, 'relay')).toEqual([])
})
