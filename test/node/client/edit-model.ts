// Generates one tab's edits and changes of user, and compares the cards with what the tab was told.
import assert from 'node:assert/strict'

const keys = ['a', 'b', 'c']

/** The client begins as `ada`. Titles repeat, so that some edits change nothing. */
export async function makeEdits({ client, random, sleep, pauseMs, bursts = 40, prefix = '' }) {
  const [edits, replies] = [[], []]
  let [user, logins] = ['ada', 0]
  for (let burst = 0; burst < bursts; burst++) {
    if (random.integer(15) === 0) {
      user = user === 'ada' ? 'bob' : 'ada'
      logins++
      client.setToken(user)
    }
    const key = prefix + keys[random.integer(keys.length)]
    for (let left = random.integer(7); left >= 0; left--) {
      const edit = { key, user, number: edits.length, title: `title ${random.integer(3)}` }
      const loginsBefore = logins
      edits.push(edit)
      const reply = client
        .entity('card', key)
        .ask('edit', { number: edit.number, title: edit.title }, { retry: { forMs: 200_000 } })
      const refused = ({ code }) => (code === 'caller-changed' && logins > loginsBefore ? 'abandoned' : code)
      replies.push(reply.then(() => 'acknowledged', refused).then((outcome) => (edit.outcome = outcome)))
    }
    await sleep(random.integer(pauseMs))
  }
  await Promise.all(replies)
  assert.equal(client.pendingWrites, 0)
  return edits
}

/** An abandoned edit may or may not have taken effect, but only in its place and as its user. */
export async function checkEdits(edits, read) {
  assert.deepEqual(
    edits.filter(({ outcome }) => outcome !== 'acknowledged' && outcome !== 'abandoned'),
    [],
  )
  assert.ok(edits.some(({ outcome }) => outcome === 'acknowledged'))
  for (const [key, ofCard] of Map.groupBy(edits, (edit) => edit.key)) {
    const [actual, expected] = [await read(key), { title: '', log: [] }]
    for (const { number, title, user, outcome } of ofCard) {
      const hasRun = outcome === 'acknowledged' || actual.log.some((entry) => entry.number === number)
      if (!hasRun || title === expected.title) continue
      expected.title = title
      expected.log.push({ number, by: user })
    }
    assert.deepEqual(actual, expected)
  }
}

/** Changes the link at random until `work` has settled. */
export async function disturb(link, { random, sleep }, work) {
  const ended = work.then(
    () => true,
    () => true,
  )
  const troubles = [
    () => (link.delayMs = random.integer(40)),
    () => (link.bytesPerMs = 20 * random.integer(3)),
    () => link.cut(),
    ...['isStalled', 'isDeaf'].map((mode) => async () => {
      link[mode] = true
      await sleep(random.integer(300))
      if (random.integer(2) === 0) link.cut()
      link[mode] = false
    }),
    async () => {
      const { drop, release } = link.hold()
      await sleep(100)
      drop()
      void sleep(random.integer(1_000)).then(release)
    },
  ]
  while (!(await Promise.race([ended, sleep(random.integer(600))])))
    await troubles[random.integer(troubles.length)]()
  return await work
}
