// Tab completion.
import { expect, test } from 'vitest'
import { completion, offeredMax } from '../../../../node/console/parser/completion.ts'
import { openConsole } from '../fixtures/test-console.ts'
import type { TestConsole } from '../fixtures/test-console.ts'

async function openSet(): Promise<TestConsole> {
  const harness = await openConsole()
  await harness.run(
    'spawn counter clicks',
    'spawn counter clocks',
    'spawn account bank/ada',
    'spawn account bank/bob',
    'spawn family f 1',
  )
  return harness
}

const places: readonly (readonly [line: string, word: string, offers: readonly string[]])[] = [
  ['spa', 'spa', ['spawn']],
  ['  st', 'st', ['state', 'stop', 'stuck']],
  ['xyz', 'xyz', []],
  ['spawn ac', 'ac', ['account']],
  ['spawn counter cl', 'cl', ['clicks', 'clocks']],
  ['tell cl', 'cl', ['clicks', 'clocks']],
  ['tell bank/', 'bank/', ['bank/ada', 'bank/bob']],
  ['info f/', 'f/', ['f/child-1']],
  ['tell clicks ', '', ['crash', 'increment', 'value']],
  ['tell clicks in', 'in', ['increment']],
  ['tell nobody in', 'in', []],
  ['ask clicks value --t', '--t', ['--timeout']],
  ['ask --timeout 5s clicks va', 'va', ['value']],
  ['ls --status s', 's', ['starting', 'stopping', 'suspended']],
  ['ls --definition acc', 'acc', ['account']],
  ['ls --limit 3 --', '--', ['--definition', '--help', '--json', '--node', '--status']],
  ['kill --for-good clo', 'clo', ['clocks']],
  ['help aud', 'aud', ['audit']],
  ['jou', 'jou', ['journal']],
  ['journal ', '', ['compact', 'export', 'import', 'ls', 'show', 'verify']],
  ['journal s', 's', ['show']],
  ['journal show cl', 'cl', ['clicks', 'clocks']],
  ['journal show clicks --l', '--l', ['--limit']],
  ['journal nothing x', 'x', []],
  ['help journal im', 'im', ['import']],
  ['run de', 'de', ['demo.txt']],
  ['run sub/', 'sub/', ['sub/inner/', 'sub/x.ts']],
  ['tell clicks increment {a: "', '', []],
  ['tell clicks increment ', '', []],
  ['info clicks ', '', []],
]

test.each(places)('"%s" is completed', async (line, word, offers) => {
  await using harness = await openSet()
  for (const file of ['./demo.txt', 'sub/x.ts', 'sub/inner/y.ts']) harness.disk.files.set(file, '')
  const found = await completion(line, harness.console)
  expect({ word: found.word, offers: found.offers.toSorted() }).toEqual({ word, offers })
})

test('without a word the first words of all commands are offered, each once', async () => {
  await using harness = await openSet()
  const { offers } = await completion('', harness.console)
  expect(offers.filter((offer) => offer === 'journal')).toHaveLength(1)
  const single = harness.console.commands.filter(({ name }) => !name.includes(' '))
  expect(offers).toEqual(
    [...single.map(({ name }) => name), 'journal', 'stuck', 'tenant', 'schedule', 'workflow'].toSorted(),
  )
})

test('actors without a name are offered below what is typed', async () => {
  await using harness = await openSet()
  await harness.run('ask f more 2', 'spawn counter')
  expect((await completion('info f/keeper$', harness.console)).offers).toHaveLength(2)
  expect((await completion('info local/c', harness.console)).offers).toEqual([
    expect.stringMatching(/^local\/counter\$/),
  ])
})

test('limits suggestions among 100,000 paths', async () => {
  await using harness = await openSet()
  const { registry } = harness.node.runtime.host
  const clicks = harness.node.runtime.cellAt('clicks')
  if (clicks === undefined) throw new Error('clicks lives')
  for (let n = 0; n < 100_000; n++) registry.set(`many/${n}`, clicks)
  expect((await completion('info many/', harness.console)).offers).toHaveLength(offeredMax)
  expect((await completion('info many/9999', harness.console)).offers).toHaveLength(11)
  for (let n = 0; n < 100_000; n++) registry.delete(`many/${n}`)
})
