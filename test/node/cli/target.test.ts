// Where each kind of command line runs.
import { expect, test } from 'vitest'
import { targetOf } from '../../../node/cli/target.ts'
import { withOwnOptions } from '../../../node/cli/target-options.ts'
import { inputOf } from '../../../node/commands/framework/input.ts'
import { resolveCommand } from '../../../node/commands/framework/names.ts'
import { consoleCommands } from '../../../node/console/console-commands.ts'
import { readArguments } from '../../../node/console/parser/arguments.ts'
import { tokensFrom } from '../../../node/console/parser/tokens.ts'
import { program } from '../../../node/service/program.ts'
import { defineCliCommand, param } from 'troupe'
import type { Lookups, Target } from '../../../node/cli/target.ts'

const command = (name: string, parameters = {}) =>
  defineCliCommand({ name, summary: 'Test.', parameters, run: () => name })
const load = () => Promise.resolve([])
const ofFamilies = {
  identity: [
    command('user list'),
    command('user delete'),
    command('user import', { data: param.option(param.text('rows')) }),
  ],
  ledger: [command('ledger verify'), command('user ls')],
}
const machine: Lookups = {
  groups: [
    { name: 'journal', tells: '', nodeOption: 'journal', load },
    { name: 'cluster', tells: '', nodeOption: 'cluster', nodeWords: ['finalize'], load },
    { name: 'backup', tells: '', load },
  ],
  families: Object.keys(ofFamilies),
  urlVariable: undefined,
  builtIns: async () => consoleCommands,
  cliCommands: async () => [command('ledger verify'), command('pii scan')],
  appCommands: async (family) => ofFamilies[family as keyof typeof ofFamilies],
  isFile: (path) => path === 'file.csv',
  hasDefaultService: async () => false,
  isAppCheck: async () => false,
}

async function targetFor(line: string, lookups: Partial<Lookups> = {}): Promise<Target> {
  const tokens = tokensFrom(line.split(' ').filter(Boolean))
  const { values, isJson, rest } = await readArguments(program, tokens, { stopsAtPosition: true })
  return await targetOf(
    { input: inputOf(program, values) as never, isJson, words: rest },
    { ...machine, ...lookups },
  )
}

function summary({ kind, ...target }: Target): string {
  const { name, group, command, url, found } = target as any
  return [kind, name, group?.name, command?.name, url, found?.family, found?.command.name]
    .filter(Boolean)
    .join(' ')
}

const variable = { urlVariable: 'VARIABLE' }
const service = { hasDefaultService: async () => true }

test.each<[string, string, Partial<Lookups>?]>([
  ['', 'console'],
  ['', 'console', variable],
  ['--url U', 'url U'],
  ['--data d', 'data'],
  ['serve --data d', 'program serve'],
  ['--data d doctor', 'program doctor'],
  ['attach', 'program attach', variable],
  ['up', 'program up'],
  ['--cluster c up', 'help'],
  ['backup b --data d', 'offline backup'],
  ['journal ls j', 'offline journal', variable],
  ['--journal j journal ls', 'console', variable],
  ['journal ls --data d', 'data'],
  ['cluster show a', 'offline cluster'],
  ['--cluster c cluster', 'console'],
  ['cluster upgrade --url=U', 'url U'],
  ['cluster finalize', 'url VARIABLE', variable],
  ['ls', 'console'],
  ['ls', 'console', service],
  ['ls', 'url VARIABLE', variable],
  ['ls', 'console', { urlVariable: '' }],
  ['list', 'console'],
  ['list', 'data', service],
  ['--load a.ts ls', 'console', variable],
  ['ls --config c', 'data', variable],
  ['ls --url U', 'url U', variable],
  ['help', 'help'],
  ['--load a.ts help', 'console'],
  ['user list', 'data identity user list'],
  ['user list', 'url VARIABLE', variable],
  ['user list --help', 'help identity user list', variable],
  ['user remove ada', 'data identity user delete'],
  ['user ls', 'data ledger user ls'],
  ['--load a.ts user list', 'console'],
  ['user import --data rows', 'url VARIABLE', variable],
  ['pii scan', 'without-node pii scan', variable],
  ['ledger verify', 'without-node ledger verify'],
  ['ledger verify', 'url VARIABLE', variable],
  ['ledger verify file.csv', 'without-node ledger verify', variable],
  ['ledger verify --url U', 'url U'],
  ['shop open', 'help'],
  ['shop open', 'data', service],
  ['shop open --help', 'help', service],
])('%# "troupe %s" runs on: %s', async (line, expected, lookups) => {
  expect(summary(await targetFor(line, lookups))).toBe(expected)
})

test('target options after the command become options of the program, up to "--"', async () => {
  const { options } = await targetFor('--app a tell x --app b --data=d m -- --url U')
  expect(options.input).toMatchObject({ app: ['a', 'b'], data: 'd', url: undefined })
  expect(options.words.map(({ text }) => text).join(' ')).toBe('tell x m -- --url U')
})

test("an app's command gets its own options back, unless they have selected the service", async () => {
  const text = param.option(param.text('text'))
  const commands = [command('hook add', { url: text, data: text })]
  const own = async (line: string) => {
    const { input, words } = withOwnOptions((await targetFor(line)).options, commands)
    return [input.url, input.token, words.map((word) => word.text).join(' ')]
  }
  expect(await own('--url S hook add --url W --data d --token T')).toEqual([
    'S',
    'T',
    'hook add --url W --data d',
  ])
  expect(await own('--data d hook add --app a')).toEqual([undefined, undefined, 'hook add'])
  for (const line of ['hook add --url S', '--app a hook add --data=d'])
    await expect(own(line)).rejects.toThrow(/is also an option of troupe/)
})

test('a command on local files refuses --url', async () => {
  await expect(targetFor('pii scan --url U')).rejects.toMatchObject({ code: 'option-unknown' })
})

test.each(['', 'serve', 'journal ls j'])('"troupe %s" loads no commands to find its target', async (line) => {
  const refuse = () => Promise.reject(new Error('loaded'))
  await expect(
    targetFor(line, { builtIns: refuse, cliCommands: refuse, appCommands: refuse }),
  ).resolves.toBeDefined()
})

test.each([
  ['list bank', 'ls', 'bank'],
  ['user ls', 'user list', ''],
  ['user remove ls', 'user delete', 'ls'],
  ['role delete list', 'role remove', 'list'],
  ['show list', 'show', 'list'],
])('"%s" calls "%s" with "%s"', (line, name, rest) => {
  const commands = ['ls', 'user list', 'user delete', 'role remove', 'show', 'show ls'].map((one) => ({
    name: one,
  }))
  const { command, words } = resolveCommand(commands, tokensFrom(line.split(' ')))
  expect([command.name, words.map(({ text }) => text).join(' ')]).toEqual([name, rest])
})
