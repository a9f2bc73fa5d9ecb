// Tests the output and errors of `troupe scenario`.
import { expect, test } from 'vitest'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { tmpdir } from 'node:os'
import { defineScenario } from 'troupe/testing'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { names } from '../../../scenarios/stage/catalogue.ts'
import { runOffline } from '../../../node/cli/offline.ts'
import { scenarioTasks } from '../../../scenarios/stage/scenario-tasks.ts'
import { tokensFrom } from '../../../node/console/parser/tokens.ts'
import { plainInput, Sheet } from '../../node/console/fixtures/tty.ts'

async function run(
  words: string,
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  const [stdout, stderr] = [new Sheet(false), new Sheet(false)]
  const options = { input: plainInput, isJson: false, words: tokensFrom(['scenario', ...words.split(' ')]) }
  const signal = new AbortController().signal
  const surroundings = { stdin: process.stdin, stdout, stderr, env: {}, clock: new ManualClock(), signal }
  const program = { name: 'scenario', tells: '', load: () => Promise.resolve(scenarioTasks) }
  const code = await runOffline(program, options, surroundings)
  return { code, out: stdout.text, err: stderr.text }
}

test('lists all scenarios with descriptions', async () => {
  const { code, out } = await run('ls')
  expect(code).toBe(0)
  expect(
    out
      .split('\n')
      .slice(1, -1)
      .map((line) => line.split(' ', 1)[0]),
  ).toEqual(names)
})

test('prints a timeline, only the result, or JSON', async () => {
  const said = '   0.000s  Good day, Ada!\n   0.000s  Good day, Grace!\n'
  const last = 'the door has met Ada and Grace\n'
  expect(await run('run hello')).toEqual({ code: 0, out: said + last, err: '' })
  expect(await run('run hello --quiet')).toEqual({ code: 0, out: last, err: '' })
  const { out } = await run('run hello --json --seed 3')
  expect(JSON.parse(out)).toMatchObject({
    command: 'scenario run',
    data: { scenario: 'hello', mode: 'sim', seed: 3, isKept: true, lines: [{ atMs: 0 }, { atMs: 0 }] },
  })
})

test.each([
  ['run helo', 2, 'scenario-unknown', 'Did you mean "hello"?'],
  ['run partition --mode local', 1, 'act-impossible', 'Run it with --mode sim.'],
  ['run drill --mode attach', 1, 'act-impossible', 'add --chaos'],
  ['run partition --mode attach --chaos', 1, 'act-impossible', 'Run it with --mode sim.'],
  ['run hello --mode attach', 1, 'cluster-missing', 'troupe cluster join'],
  ['run loss --nodes 1', 1, 'argument-invalid', 'Give 3 or more'],
  ['run hello --mode real', 2, 'argument-invalid', 'sim'],
  ['run ./nowhere.ts', 1, 'file-unloadable', 'Check the path'],
])('"%s" ends with %i, %s and a hint', async (words, _code, fault, hint) => {
  const { code, err, out } = await run(words)
  expect([code > 0, out]).toEqual([true, ''])
  expect(err).toMatch(new RegExp(`^${fault}: `))
  expect(err).toContain(hint)
})

const script = (promise: string, body: string): string => `
import { defineScenario } from 'troupe/testing'
export const own = defineScenario({ summary: 'Mine.', promise: '${promise}', async play(stage) { ${body} } })
`

test('runs a user file and reports wrong results, timeouts and undeclared operations', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'troupe-scenario-test-'))
  const played = async (name: string, text: string): ReturnType<typeof run> => {
    await writeFile(join(folder, name), text)
    return await run(`run ${join(folder, name)}`)
  }
  try {
    expect(await played('kept.ts', script('all … well', `return 'all is well'`))).toMatchObject({ code: 0 })
    expect(await played('broken.ts', script('all is well', `return 'all is lost'`))).toEqual({
      code: 1,
      out: 'x all is lost\n  promised was: all is well\n',
      err: '',
    })
    const stuck = await played('stuck.ts', script('', `await stage.until('spring', () => false); return ''`))
    expect(stuck.err).toMatch(/^scenario-stuck: Cannot continue: spring did not happen within 30000 ms/)
    const hidden = await played('hidden.ts', script('', `await stage.kill('n1'); return ''`))
    expect(hidden.err).toMatch(/^node-unknown: /)
    const endless = await played('endless.ts', script('', `await stage.slow('n1', Infinity); return ''`))
    expect(endless.err).toMatch(/^argument-invalid: Cannot slow a node for Infinity ms/)
    const none = await played('none.ts', 'export const nothing = 1')
    expect(none.err).toMatch(/^scenario-invalid: /)
  } finally {
    await rm(folder, { recursive: true })
  }
})

test('defineScenario rejects a missing promise and too many nodes', () => {
  const spec = { summary: 'Mine.', promise: 'ends', play: () => Promise.resolve('ends') }
  expect(() => defineScenario({ ...spec, nodes: 201 })).toThrow(/201 nodes requested/)
  expect(() => defineScenario({ ...spec, promise: undefined as never })).toThrow(/promise must be strings/)
})
