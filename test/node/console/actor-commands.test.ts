// Commands that spawn, message and control actors.
import { expect, test } from 'vitest'
import { openConsole } from './fixtures/test-console.ts'

test('runs the quick-start commands', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks', 'tell clicks increment 3', 'ask clicks value', 'tree')
  expect(harness.out).toEqual(['clicks', '3', 'local  1 actor\n└─ clicks  counter  ● running'])
  expect(harness.notices).toEqual([])
})

test('spawn generates a name when the path is omitted or "-"', async () => {
  await using harness = await openConsole()
  expect(await harness.run('spawn counter')).toMatch(/^local\/counter\$\w+$/)
  const path = await harness.run(`spawn account - 'Ada'`)
  expect(path).toMatch(/^local\/account\$\w+$/)
  expect(await harness.run(`state ${path} --path owner`)).toBe(`'Ada'`)
})

test('the options of a spawn reach its supervisor', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter steady --restart permanent --shutdown 200ms')
  const [answer] = await harness.answers('info steady')
  expect(answer?.data).toMatchObject({ restart: 'permanent', shutdownMs: 200 })
})

test('parses the rest of the line as the payload, with options on either side', async () => {
  await using harness = await openConsole()
  await harness.run('spawn keeper box', `tell box keep {x: 1, y: [2, 'a "b" --c'], z: .5,}`)
  expect(await harness.run('ask box kept')).toBe(`{ x: 1, y: [2, 'a "b" --c'], z: 0.5 }`)
  await harness.run('tell box keep -Infinity')
  expect(await harness.run('ask --timeout 1s box kept')).toBe('-Infinity')
  await harness.run('tell box keep')
  expect(await harness.run('ask box kept --timeout=1s')).toBe('undefined')
})

test('prints non-JSON replies', async () => {
  await using harness = await openConsole()
  await harness.run('spawn keeper box')
  expect(await harness.run('ask box own')).toBe('<ref box>')
  expect(await harness.run('ask box fault')).toBe('<fault kept-badly>')
  expect(await harness.run('ask box nothing')).toBe('undefined')
  expect((await harness.answers('ask box own'))[0]?.data).toMatchObject({ reply: { $ref: 'box' } })
})

test('why explains a crash after the restart', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks', 'tell clicks increment 3', 'tell clicks crash')
  expect(await harness.run('ask clicks value')).toBe('0')
  expect(await harness.run('tree')).toContain('clicks  counter  ● running, 1 restart, 1 dead')
  const why = await harness.run('why clicks')
  expect(why).toContain('it threw Error: the counter was told to crash')
  expect(why).toMatch(/at .*counter\.ts:\d+:\d+/)
  expect(why).toContain('1 of 3 restarts spent within 5s, 2 left')
  expect(why).toMatch(/restarted\s+clicks/)
})

test('replays a dead letter by id, and with "all" only to running actors', async () => {
  await using harness = await openConsole()
  await harness.run(
    'spawn keeper box',
    'suspend box',
    'tell box keep 1',
    'tell box keep 2',
    'kill box --for-good',
  )
  expect(harness.node.audit().dead).toBe(2)
  expect(await harness.run('dead --replay all')).toContain('2 dead letters')
  await harness.run('spawn keeper box', 'dead --replay 2')
  expect(await harness.run('ask box kept')).toBe('2')
  expect(await harness.run('dead box --replay all')).toBe('1 replayed')
  expect(await harness.run('ask box kept')).toBe('1')
})

test('stop waits, prints the exit and prevents a restart', async () => {
  await using harness = await openConsole()
  await harness.run('spawn family root --restart permanent')
  expect(await harness.run('stop root')).toBe('✔ stopped')
  expect(await harness.run('tree')).toBe('local  0 actors')
})

test('a kill leaves the restart to the supervisor, --for-good does not', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks', 'tell clicks increment 3')
  expect(await harness.run('kill clicks')).toBe('● running, 1 restart')
  expect(await harness.run('ask clicks value')).toBe('0')
  expect(await harness.run('kill clicks --for-good')).toBe('○ ended, 1 restart')
  expect(await harness.run('why clicks')).toContain('✖ killed')
})

test('restart resets the state and keeps the mailbox', async () => {
  await using harness = await openConsole()
  await harness.run(
    'spawn counter clicks',
    'tell clicks increment 3',
    'suspend clicks',
    'tell clicks increment 4',
  )
  expect(await harness.run('restart clicks')).toBe('‖ suspended, 1 restart')
  await harness.run('resume clicks')
  expect(await harness.run('ask clicks value')).toBe('4')
})

test('a manual restart skips the backoff and cancels its timer', async () => {
  await using harness = await openConsole()
  await harness.run('spawn shaky s', 'tell s crash')
  expect(await harness.run('tree')).toContain('✖ failed, starts in 10s')
  expect(await harness.run('restart s')).toBe('● running, 1 restart')
  await harness.run('tell s crash')
  // The first backoff would end now; the second, of 20 s, must not be cut short by it.
  await harness.node.advance(10_000)
  expect(await harness.run('tree')).toMatch(/✖ failed, starts in 10s/)
  await harness.node.advance(10_000)
  expect(await harness.run('tree')).toContain('● running, 2 restarts')
})

test('a suspended actor handles queued messages after resume', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks')
  expect(await harness.run('suspend clicks')).toBe('‖ suspended')
  expect(await harness.run('suspend clicks')).toBe('‖ suspended, as before')
  await harness.run('tell clicks increment')
  expect(await harness.run('mailbox clicks')).toContain('1 of 100000 messages queued')
  expect(await harness.run('resume clicks')).toBe('● running, 1 waiting')
  expect(await harness.run('ask clicks value')).toBe('1')
})

test('watch ignores restarts and prints the final exit', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks')
  const watching = harness.console.execute('watch clicks')
  await harness.node.settle()
  harness.node.find('clicks')?.tell('crash')
  await harness.node.settle()
  expect(harness.out).toEqual(['clicks'])
  harness.node.find('clicks')?.stop()
  await harness.node.settle()
  await watching
  expect(harness.out.at(-1)).toBe('✔ stopped')
})
