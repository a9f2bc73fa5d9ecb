import { expect, test } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { Mailbox } from '../../../runtime/cell/mailbox.ts'
import { ofLightCallers } from '../../../runtime/turn/backlog.ts'
import { PassableAsks } from '../../../runtime/turn/passable-asks.ts'

const askOf = (caller: string): any => ({ name: 'row', origin: { isAsk: true }, caller })
const describe = (envelope): any => ({ envelope, caller: envelope.caller })

test.for([1, 2, 3])('agrees with a search of the whole mailbox: seed %d', (seed) => {
  const random = seededRandom(seed)
  const mailbox = new Mailbox()
  const asks = new PassableAsks(mailbox, describe)
  let moves = 0
  for (let step = 0; step < 5_000; step++) {
    const choice = random.integer(100)
    if (choice < 45) mailbox.push(askOf(['batch', 'ada', 'bob', ''][Math.max(0, random.integer(20) - 16)]))
    else if (choice < 46) mailbox.push({ name: 'told' } as any)
    else if (choice < 83) mailbox.shift()
    else if (choice < 85) mailbox.extract(mailbox.count, () => random.integer(20) === 0)
    else if (choice < 86) mailbox.unshift(askOf('batch'))
    else if (asks.update()) {
      const all = mailbox.peek(mailbox.count)
      const barrier = all.findIndex(({ origin }) => origin === undefined)
      const expected = ofLightCallers((barrier < 0 ? all : all.slice(0, barrier)).map(describe)).slice(0, 3)
      const light = asks.ofLightCallers(3)
      const positions = (envelopes) => envelopes.map((envelope) => all.indexOf(envelope))
      const first = positions(expected.map(({ envelope }) => envelope))
      expect(positions(light.map(({ envelope }) => envelope))).toEqual(first)
      if (light.length === 0 || random.integer(2) === 0) continue
      asks.moveAhead(light)
      moves++
      expect(positions(mailbox.peek(mailbox.count))).toEqual([...new Set([...first, ...all.keys()])])
    }
  }
  expect(moves).toBeGreaterThan(10)
})

test('reads each ask of a deep mailbox once, however often light callers pass', () => {
  const mailbox = new Mailbox()
  let reads = 0
  const asks = new PassableAsks(mailbox, (envelope) => (reads++, describe(envelope)))
  for (let count = 0; count < 10_000; count++) mailbox.push(askOf('batch'))
  for (let round = 0; round < 100; round++) {
    mailbox.push(askOf('ada'))
    asks.update()
    asks.moveAhead(asks.ofLightCallers(1))
    expect([mailbox.shift(), mailbox.shift()]).toMatchObject([{ caller: 'ada' }, { caller: 'batch' }])
  }
  expect(reads).toBe(10_100)
})
