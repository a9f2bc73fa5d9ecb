// Entities whose access rule asks the entity itself.
import { expect, test } from 'vitest'
import { Venue } from './venue.ts'

test('a banned member gets nothing that is said afterwards, on any channel', async () => {
  await using venue = await Venue.open()
  const [club, heard] = [venue.user('tom').client.entity('club', 'main'), []]
  club.watch().subscribe(({ value }) => heard.push(value))
  club.subscribe(
    (text) => heard.push(text),
    () => {},
  )
  const feed = Array.fromAsync(club.events(), ({ payload }) => heard.push(payload)).catch(({ code }) => code)
  await venue.advance(500)
  await venue.ask('say', 'public', 'club/main')
  await venue.advance(500)
  await venue.ask('ban', 'tom', 'club/main')
  await venue.ask('say', 'private', 'club/main')
  await venue.advance(1_000)
  expect([await feed, heard.filter(Boolean)]).toEqual(['access-denied', ['public', 'public', 'public']])
})

test("an unavailable room does not delay the client's other rooms", async () => {
  await using venue = await Venue.open()
  const [{ client }, { admin }, answered] = [venue.user('ada'), venue.node('a').node, []]
  await venue.ask('say', '', 'club/slow')
  await venue.through(admin.suspend('club/slow'))
  for (const key of ['slow', 'fast'])
    void client
      .entity('club', key)
      .ask('say', 'hello')
      .then(() => answered.push(key))
  await venue.advance(500)
  expect(answered).toEqual(['fast'])
  await venue.through(admin.resume('club/slow'))
  await venue.advance(500)
  expect(answered).toEqual(['fast', 'slow'])
})

test('a subscription resumes after an outage of its rule', async () => {
  await using venue = await Venue.open()
  const [{ client }, { admin }, heard] = [venue.user('ada'), venue.node('a').node, []]
  client.entity('club', 'main').subscribe(
    (text) => heard.push(text),
    () => {},
  )
  await venue.advance(500)
  await venue.through(admin.suspend('club/main'))
  await venue.advance(90_000)
  await venue.through(admin.resume('club/main'))
  await venue.advance(30_000)
  await venue.ask('say', 'back', 'club/main')
  await venue.advance(500)
  expect(heard).toEqual(['back'])
})
