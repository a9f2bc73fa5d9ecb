// Subcommand groups injected by the entry point.
import { expect, test } from 'vitest'
import { count } from '../../../node/commands/framework/parameters.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { runOffline } from '../../../node/cli/offline.ts'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { programHelp } from '../../../node/service/program.ts'
import { Style } from '../../../node/commands/framework/format/style.ts'
import { tokensFrom } from '../../../node/console/parser/tokens.ts'
import { plainInput, Sheet } from '../console/fixtures/tty.ts'
import { defineCommand } from '../../../node/commands/framework/define.ts'
import type { OfflineGroup } from '../../../node/cli/target.ts'

const halve = defineCommand<{ readonly number: number }, { readonly half: number }>({
  name: 'maths halve',
  summary: 'Halves a number.',
  risk: 'low',
  role: 'view',
  parameters: { number: count('an even one', { min: 0, max: 100 }) },
  examples: ['maths halve 4'],
  runsIn: 'offline',
  run: ({ number }) => {
    if (number % 2 === 0) return Promise.resolve({ half: number / 2 })
    return Promise.reject(new Fault('number-odd', `Cannot halve ${number}: it is odd`, { hint: 'Add 1.' }))
  },
  view: { print: ({ half }) => `half is ${half}`, isNo: ({ half }) => half === 0 },
})
const maths: OfflineGroup = {
  name: 'maths',
  tells: 'how numbers are halved',
  load: () => Promise.resolve([halve]),
}

async function run(words: string): Promise<readonly [code: number, out: string, err: string]> {
  const [stdout, stderr] = [new Sheet(false), new Sheet(false)]
  const options = { input: plainInput, isJson: false, words: tokensFrom(words.split(' ')) }
  const signal = new AbortController().signal
  const surroundings = { stdin: process.stdin, stdout, stderr, env: {}, clock: new ManualClock(), signal }
  const code = await runOffline(maths, options, surroundings)
  return [code, stdout.text, stderr.text]
}

test('a task prints text or JSON and sets the exit code from its result', async () => {
  expect(await run('maths halve 4')).toEqual([0, 'half is 2\n', ''])
  expect(await run('maths halve 0')).toEqual([1, 'half is 0\n', ''])
  const [code, out] = await run('maths halve 4 --json')
  expect([code, JSON.parse(out)]).toEqual([
    0,
    expect.objectContaining({ command: 'maths halve', data: { half: 2 } }),
  ])
})

test('a wrong line ends with code 2, a fault with code 1, both with a hint', async () => {
  expect(await run('maths double 4')).toEqual([2, '', expect.stringContaining('command-unknown')])
  expect(await run('maths halve 4 --fast')).toEqual([2, '', expect.stringContaining('option-unknown')])
  expect(await run('maths halve 3')).toEqual([1, '', expect.stringMatching(/number-odd.*\n.*Add 1\./s)])
})

test('help names the program, its tasks and what one of them takes', async () => {
  expect(programHelp(new Style({ env: {}, isTerminal: false }), [maths])).toMatch(
    /"troupe maths --help" how numbers are halved\.$/,
  )
  expect(await run('maths --help')).toEqual([
    0,
    expect.stringMatching(/^troupe maths halve …\n\n.*Halves/s),
    '',
  ])
  expect(await run('maths halve --help')).toEqual([0, expect.stringContaining('troupe maths halve 4'), ''])
})
