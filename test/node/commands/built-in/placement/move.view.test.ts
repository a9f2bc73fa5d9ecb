// Confirmation and cancellation of `move`.
import { expect, test } from 'vitest'
import { flag } from '../../../../../node/commands/framework/parameters.ts'
import { openDesks } from '../../../console/fixtures/cluster-console.ts'
import { openTty } from '../../../console/fixtures/tty.ts'
import { defineCommand } from '../../../../../node/commands/framework/define.ts'

const three = ['a', 'b', 'c'] as const

test('confirms a move with children unless --yes is given', async () => {
  const load = [
    '../../../../../scenarios/stories/hello/counter.ts',
    '../../../hosting/threads/fixtures/movable-actors.ts',
  ]
  await using consoles = await openDesks(three, {
    load: load.map((file) => new URL(file, import.meta.url).pathname),
  })
  const a = consoles.desk('a')
  a.reply = false
  await a.run('spawn traveller home', 'ask home child', 'spawn counter clicks')
  expect(await a.run('move home b')).toMatch(/^command-cancelled/)
  expect(a.questions).toEqual([
    expect.stringMatching(
      /^would move home from node a to node b: 2 actors, about \d.*, with a pause of about \d+ms\. Move\?$/,
    ),
  ])
  expect(await a.run('move clicks b')).toMatch(/^✔ moved clicks/)
  expect(await a.run('move home b --yes')).toMatch(/^✔ moved home/)
  expect(await a.run('move home b')).toBe('home is already on node b')
  expect(a.questions).toHaveLength(1)
  a.reply = true
  expect(await a.run('move home c')).toMatch(/^✔ moved home from node b to node c/)
  expect(a.questions).toHaveLength(2)
  a.reply = false
  expect(await a.data('move home a')).toMatchObject({ hasMoved: true, stranded: null, wasLate: false })
  expect(a.questions).toHaveLength(2)
})

test('an interrupt aborts a move and reports it', async () => {
  await using consoles = await openDesks(three)
  const a = consoles.desk('a')
  await a.run('spawn sleeper bed')
  const asked = a.begin('ask bed forever --timeout 60s')
  await consoles.cluster.advance(10)
  a.console.cancel()
  await asked
  const moving = consoles.desk('b').begin('move bed c')
  await consoles.cluster.advance(50)
  consoles.desk('b').console.cancel()
  expect(await consoles.cluster.through(moving)).toMatchObject({ code: 1, fault: { code: 'move-given-up' } })
  expect(consoles.cluster.node('c').cluster.facts.home('bed')?.node).toBe('a')
})

test('a question is answered by the next line that is typed; Ctrl-C is a no', async () => {
  const sure = defineCommand<object, boolean>({
    name: 'sure',
    summary: 'Asks whether one is sure.',
    risk: 'low',
    role: 'view',
    parameters: {},
    examples: ['sure'],
    runsIn: 'console',
    run: () => true,
    view: { print: () => 'it is sure', question: () => 'Are you sure?' },
  })
  const tty = await openTty({ moreCommands: [sure] })
  expect(await tty.say('sure{Enter}')).toMatch(/\nAre you sure\? \[y\/N\] $/)
  expect(await tty.say('y{Enter}')).toMatch(/\nit is sure\nlocal> $/)
  expect(await tty.say('sure{Enter}{Enter}')).toMatch(/\ncancelled\nlocal> $/)
  expect(await tty.say('sure{Enter}ye{Ctrl-C}')).toMatch(/cancelled\nlocal> $/)
  expect(await tty.say('tree{Enter}')).toContain('0 actors')
  await tty.type('{Ctrl-D}')
  expect(await tty.ended).toBe(0)
})
