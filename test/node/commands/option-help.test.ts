// Help states what an option accepts, and a flag that is on by default can be turned off.
import { defineCommand, param } from 'troupe'
import { expect, test } from 'vitest'
import { helpPage } from '../../../node/commands/framework/format/help-page.ts'
import { Style } from '../../../node/commands/framework/format/style.ts'
import { parseInvocation } from '../../../node/console/parser/invocation.ts'
import { tokensOf } from '../../../node/console/parser/tokens.ts'

const command = defineCommand({
  name: 'fetch',
  summary: 'Fetch.',
  role: 'view',
  parameters: {
    limit: param.optionOr(param.count('rows', { min: 1, max: 100 }), 20),
    wait: param.optionOr(param.duration('timeout; default 5s', { min: 1, max: 60_000 }), 5_000),
    ratio: param.optionOr(param.number('share', { min: 0 }), 0),
    key: param.optionOr(param.secret('password'), 'hidden'),
    useCache: param.optionOr(param.flag('read the cache'), true),
    force: param.flag('overwrite'),
  },
  run: (input) => input,
})
const inputOf = async (line: string) => (await parseInvocation([command], tokensOf(line))).input

test('shows ranges and defaults, except a secret one', () => {
  const lines = helpPage(command, new Style({ env: {}, isTerminal: false })).split('\n')
  expect(lines.filter((line) => line.startsWith('  --')).map((line) => line.trim().split(/ {2,}/))).toEqual([
    ['--limit N', 'rows (1 to 100; default 20)'],
    ['--wait TIME', 'timeout; default 5s (1ms to 1m)'],
    ['--ratio N', 'share (at least 0; default 0)'],
    ['--key TEXT', 'password'],
    ['--[no-]use-cache', 'read the cache (default true)'],
    ['--force', 'overwrite'],
  ])
})

test('--no-NAME turns off a flag that defaults to true, and nothing else', async () => {
  expect(await inputOf('fetch')).toMatchObject({ useCache: true })
  for (const off of ['--no-use-cache', '--use-cache=false'])
    expect(await inputOf(`fetch ${off}`)).toMatchObject({ useCache: false })
  for (const wrong of ['--no-force', '--no-limit', '--no-use-cache=false'])
    await expect(inputOf(`fetch ${wrong}`)).rejects.toMatchObject({ code: 'option-unknown' })
  await expect(inputOf('fetch --use-cache --no-use-cache')).rejects.toThrow('given twice')
  await expect(inputOf('fetch --key --no-use-cache')).rejects.toThrow('--key has no value')
})
