// A topic's subscriber gets each message once and in order while it moves, and while the publishers move to a new node.
import { expect, test } from 'vitest'
import { Venue } from './venue.ts'

test.each(['embedded', 'postgres'])('on the %s store', async (store) => {
  await using venue = await Venue.open(['a', 'b', 'c'], { store, threads: 1 })
  const [ada, bob] = [venue.user('ada', ['a']), venue.user('bob', ['b'])]
  const keys = Array.from({ length: 8 }, (_, index) => `k${index}`)
  const [said, heard, asks] = [[], keys.map(() => []), []]
  for (const [index, key] of keys.entries())
    await venue.through(ada.client.subscribe(`club/${key}`, (text) => heard[index].push(text)).ready)
  await venue.advance(1_500)
  for (let count = 0; count < 160; count++) {
    if (count === 10) ada.moveTo('b')
    // The previous socket lags behind, and then the next one does.
    if (count === 12) asks.push(pause(venue, 'a'))
    if (count === 70) ada.moveTo('c')
    if (count === 80) asks.push(venue.begin('d', venue.nodeOptions))
    if (count === 108) asks.push(pause(venue, 'c'))
    // Equal messages must not be taken for repeats.
    said.push(`text ${count >> 1}`)
    for (const key of keys) asks.push(bob.client.entity('club', key).ask('say', said.at(-1)))
    await venue.advance(50)
  }
  await venue.through(Promise.all(asks))
  await venue.advance(3_000)
  expect(heard).toEqual(keys.map(() => said))
})

function pause(venue, name) {
  venue.freeze(name)
  return new Promise((resolve) => venue.clock.alarm(venue.clock.now() + 600, () => resolve(venue.thaw(name))))
}
