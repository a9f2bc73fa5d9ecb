// End-to-end tests of the CLI process.
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ProgramRun, runProgram } from '../program-run.ts'

let folder = ''

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'troupe-cli-'))
})
afterAll(() => rm(folder, { recursive: true }))

async function file(name: string, text: string): Promise<string> {
  const path = join(folder, name)
  await writeFile(path, text)
  return path
}

test('runs the README example and exits with 0', async () => {
  const ended = await runProgram(
    [],
    'spawn counter clicks\ntell clicks increment 3\nask clicks value\ntree\n',
  )
  expect(ended).toEqual({
    code: 0,
    out: 'clicks\n3\nlocal  1 actor\n└─ clicks  counter  ● running\n',
    err: '',
  })
})

test('stops gracefully with 0 when the output pipe closes', async () => {
  const path = await file(
    'writer.ts',
    `import { writeFileSync } from 'node:fs'
import { defineActor } from 'troupe'
export const writer = defineActor('writer', {
  state: (path: string) => path,
  on: {},
  stopping(self) { writeFileSync(self.state, 'last word') },
})
`,
  )
  const written = join(folder, 'written')
  const run = new ProgramRun(['--load', path])
  run.child.stdin.write(`spawn writer w '${written}'\n`)
  await run.until(/^w$/m)
  run.child.stdout.destroy()
  run.child.stdin.write('tree\n'.repeat(1_000))
  expect(await run.ended).toMatchObject({ code: 0, err: '' })
  expect(await readFile(written, 'utf8')).toBe('last word')
})

test('exits while a background compilation needs a garbage collection', async () => {
  // Just before the exit, this starts compiling a large function and takes the heap past its next collection.
  const path = await file(
    'compiling.mjs',
    `import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { defineActor } from 'troupe'
export const idle = defineActor('idle', { state: () => 0, on: {} })
setFlagsFromString('--expose-gc --allow-natives-syntax --optimize-on-next-call-optimizes-to-maglev')
setFlagsFromString('--optimize-for-size')
process.prependListener('exit', () => {
  const large = new Function('f', 'o', 'let sum = 0;' + 'sum += f(o.a + 1);'.repeat(3000))
  eval('%PrepareFunctionForOptimization(large)')
  large(Number, { a: 1 })
  large(parseInt, { a: 1 })
  runInNewContext('gc')()
  eval('%OptimizeFunctionOnNextCall(large, "concurrent")')
  large(Number, { a: 1 })
  globalThis.ballast = new ArrayBuffer(60 * 2 ** 20)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
})
`,
  )
  expect(await runProgram(['--load', path, '-e', 'ls'])).toMatchObject({ code: 0, err: '' })
})

test('runs actors in the requested number of threads', async () => {
  const lines = 'spawn counter a --place 2\ntell a increment 3\nask a value\nmove a 1\nask a value\nls\n'
  const { code, out, err } = await runProgram(['--threads', '2'], lines)
  expect({ code, err }).toEqual({ code: 0, err: '' })
  expect(out).toMatch(
    /^a {2}thread 2\n3\n✔ moved a from thread 2 to thread 1: .*\n3\nPATH {2}THREAD .*\na +1 {2}counter/,
  )
})

test('refuses to read from a data folder that does not exist, and creates it for a change', async () => {
  const data = join(folder, 'typo')
  const refused = await Promise.all([
    runProgram(['ledger', 'export', '--data', data]),
    runProgram(['--data', data, '-e', 'ls']),
  ])
  for (const ended of refused)
    expect(ended).toMatchObject({ code: 1, out: '', err: expect.stringMatching(/^data-missing/) })
  expect(existsSync(data)).toBe(false)
  await runProgram(['ledger', 'note', '--data', data, 'Begun'])
  expect((await runProgram(['ledger', 'export', '--data', data])).out).toContain('Begun')
})

test("keeps the change of an app's command that names no folder, and refuses to read another folder", async () => {
  const cwd = join(folder, 'project')
  await runProgram(['init', cwd])
  const add = ['counter', 'add', 'visits', '--app', 'app.ts']
  expect((await runProgram(add, '', {}, cwd)).out).toContain('value  1')
  expect((await runProgram(add, '', {}, cwd)).out).toContain('value  2')
  expect((await runProgram(['ls', '--data', cwd])).err).toMatch(/^data-missing.*has no journal/)
  expect((await runProgram([...add, '--set', 'cuonters.a=1'], '', {}, cwd)).err).toMatch(/^config-invalid/)
  expect((await runProgram(['serv'])).err).toContain('Did you mean "serve"?')
})

test('rejects an invalid thread count as a usage error', async () => {
  for (const number of ['x', '64', '-1', '1.5']) {
    const { code, err } = await runProgram(['--threads', number])
    expect({ code, err }).toMatchObject({
      code: 2,
      err: expect.stringMatching(/^argument-invalid: .*--threads/),
    })
  }
})

test('the help of a group lists its commands that need a node', async () => {
  expect((await runProgram(['cluster', '--help'])).out).toContain('troupe cluster finalize')
})

test('prints help and version without starting a node', async () => {
  const [help, short, version, json] = await Promise.all([
    runProgram(['--help']),
    runProgram(['-h']),
    runProgram(['--version']),
    runProgram(['-v', '--json']),
  ])
  expect(help).toMatchObject({ code: 0, err: '' })
  expect(help.out).toMatch(/^Start a node[\s\S]*\n {2}spawn [\s\S]*Exit codes/)
  expect(short.out).toBe(help.out)
  expect(version.out).toMatch(/^troupe \d+\.\d+\.\d+ \(Node\.js \d+/)
  expect(JSON.parse(json.out)).toMatchObject({
    schema: 'troupe.console/v1',
    data: { version: expect.any(String) },
  })
})

test('exits with 2 and a suggestion for an unknown option', async () => {
  const [unknown, missing, json] = await Promise.all([
    runProgram(['--lod', 'x']),
    runProgram(['--load']),
    runProgram(['--nam', 'x', '--json']),
  ])
  expect(unknown).toMatchObject({
    code: 2,
    out: '',
    err: expect.stringMatching(/^option-unknown: .*\n→ Did you mean --load\?/),
  })
  expect(missing).toMatchObject({ code: 2, err: expect.stringContaining('argument-missing') })
  expect(json.code).toBe(2)
  expect(JSON.parse(json.out)).toMatchObject({ status: 'error', error: { code: 'option-unknown' } })
})

test('exits with 2 for an invalid name and 1 for an unloadable file', async () => {
  const [name, load] = await Promise.all([
    runProgram(['--name', '../x']),
    runProgram(['--load', join(folder, 'nowhere.ts')]),
  ])
  expect(name).toMatchObject({ code: 2, err: expect.stringContaining('name-invalid') })
  expect(load).toMatchObject({ code: 1, err: expect.stringContaining('there is no such file') })
})

test('runs trailing arguments as one command with its own options', async () => {
  const one = await runProgram(['definitions', '--json'])
  expect(one.code).toBe(0)
  expect(JSON.parse(one.out)).toMatchObject({
    command: 'definitions',
    data: { definitions: [{ name: 'account' }, { name: 'counter' }, { name: 'greeter' }] },
  })
  const script = await file('demo.troupe', 'spawn greeter hi "Good day"\nask hi greet \'Ada\'\n')
  expect(await runProgram(['--name', 'amsterdam', 'run', script])).toEqual({
    code: 0,
    out: `hi\n'Good day, Ada!'\n`,
    err: '',
  })
  expect(await runProgram(['nonsense'])).toMatchObject({ code: 2 })
})

test('resolves "troupe" to the running instance in a file from any folder', async () => {
  const path = await file(
    'echo.ts',
    `import { defineActor } from 'troupe'
import { ManualClock } from 'troupe/testing'
const clock: ManualClock = new ManualClock()
export const echo = defineActor('echo', { on: { say: (_self, what: unknown) => [what, clock.now()] } })
`,
  )
  expect(await runProgram(['--load', path, '-e', 'spawn echo e', '-e', 'ask e say {a: 1}'])).toEqual({
    code: 0,
    out: 'e\n[{ a: 1 }, 0]\n',
    err: '',
  })
})

const broken: readonly (readonly [name: string, text: string, told: RegExp])[] = [
  [
    'syntax.ts',
    `import { defineActor } from 'troupe'\n\nexport const x = defineActor('x', { on: { a(self { } } })\n`,
    /^file-unloadable: .*syntax\.ts:3\)/,
  ],
  ['syntax.mjs', `export const x = {\n  a: 1\n  b: 2\n}\n`, /^file-unloadable: .*syntax\.mjs:3\)/],
  [
    'throws.ts',
    `const nothing: any = null\n\n\nnothing.foo()\n`,
    /^file-unloadable: .*TypeError: .*throws\.ts:4\)/,
  ],
  ['throws-text.ts', `throw 'a \\u001b[31mtext'\n`, /^file-unloadable: .*a \\u\{001b\}\[31mtext/],
  ['misses.ts', `import './not-there.ts'\n`, /^file-unloadable: .*not-there\.ts/],
  [
    'misnamed.ts',
    `import { defineActer } from 'troupe'\nexport const x = defineActer\n`,
    /^file-unloadable: .*defineActer.*misnamed\.ts:1\)/,
  ],
  [
    'refused.ts',
    `import { defineActor } from 'troupe'\n\nexport const x = defineActor('1x', { on: {} })\n`,
    /^file-unloadable: .*refused\.ts:3\)/,
  ],
  ['nothing.ts', `export const one = 1\n`, /^file-empty: .*nothing\.ts": it exports no definition, only one/],
  [
    'taken.ts',
    `import { defineActor } from 'troupe'\nexport const counter = defineActor('counter', { on: {} })\n`,
    /^definition-taken: .*taken\.ts/,
  ],
  ['text.txt', `spawn counter\n`, /^file-unloadable: .*text\.txt/],
]

test('reports file and line of a broken module and keeps running', async () => {
  const paths = await Promise.all(broken.map(([name, text]) => file(name, text)))
  const { code, out, err } = await runProgram(
    [],
    [...paths.map((path) => `load ${path}`), `load ${folder}`, 'spawn counter c'].join('\n'),
  )
  expect(code).toBe(1)
  expect(out).toBe('c\n')
  const faults = err.split('\n').filter((line) => /^[a-z-]+: /.test(line))
  expect(faults).toHaveLength(broken.length + 1)
  for (const [at, [, , told]] of broken.entries()) expect(faults[at]).toMatch(told)
  expect(faults.at(-1)).toContain('it is a folder')
})

test('loads a fixed file on retry', async () => {
  const path = await file('fixed.ts', 'export const x: number = )\n')
  const run = new ProgramRun([])
  run.child.stdin.write(`load ${path}\n`)
  await run.until(/fixed\.ts:1/, 'err')
  await file(
    'fixed.ts',
    `import { defineActor } from 'troupe'\nexport const fixed = defineActor('fixed', { on: {} })\n`,
  )
  run.child.stdin.end(`load ${path}\nspawn fixed m\n`)
  expect(await run.ended).toMatchObject({ code: 1, out: 'fixed\nm\n' })
})

test('reports an unhandled rejection with its location and keeps running', async () => {
  const path = await file(
    'stray.ts',
    `import { defineActor } from 'troupe'
export const stray = defineActor('stray', {
  on: {
    lose() { void Promise.reject(new Error('not awaited')) },
    hold() { setInterval(() => {}, 1_000) },
  },
})
`,
  )
  const ended = await runProgram(['--load', path], 'spawn stray s\nask s lose\nask s hold\nls\n')
  expect(ended.code).toBe(0)
  expect(ended.err).toMatch(/^uncaught: Error: not awaited\n {2}at .*stray\.ts:4:\d+.*\n→ .*\(1 so far\)/)
  expect(ended.out).toContain('stray')
})

test('exits gracefully with 130 on SIGINT and 143 on SIGTERM', async () => {
  const path = await file(
    'last.ts',
    `import { defineActor } from 'troupe'
export const last = defineActor('last', { on: {}, stopping() { console.log('last word') } })
`,
  )
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    const run = new ProgramRun(['--load', path])
    run.child.stdin.write('spawn last l\ntail\n')
    await run.until(/^l$/m)
    run.child.kill(signal)
    expect(await run.ended).toMatchObject({
      code,
      out: expect.stringContaining('last word'),
      err: expect.not.stringContaining('Error'),
    })
  }
})

test('exits on a second interrupt without waiting for a hung actor', async () => {
  const path = await file(
    'stubborn.ts',
    `import { defineActor } from 'troupe'
export const stubborn = defineActor('stubborn', {
  child: { shutdownMs: Infinity },
  on: {},
  stopping() { console.log('stopping'); return new Promise(() => {}) },
})
`,
  )
  const run = new ProgramRun(['--load', path])
  run.child.stdin.write('spawn stubborn s\n')
  await run.until(/^s$/m)
  run.child.kill('SIGINT')
  await run.until(/stopping/)
  run.child.kill('SIGINT')
  expect(await run.ended).toMatchObject({ code: 130 })
})

test('a line of two megabytes is refused and the next one runs', async () => {
  const ended = await runProgram([], `tell x y "${'z'.repeat(2_000_000)}"\nspawn counter c\n`)
  expect(ended).toMatchObject({ code: 2, out: 'c\n', err: expect.stringMatching(/^line-too-long: /) })
})

test('allows offline journal maintenance only while the node is stopped', async () => {
  const data = join(folder, 'data')
  const purse = await file(
    'purse.ts',
    `import { defineActor } from 'troupe'
export const purse = defineActor('purse', {
  state: () => ({ balance: 0 }),
  events: { paid(state, amount: number) { state.balance += amount } },
  on: { async pay(self, amount: number) { await self.persist('paid', amount) } },
})
`,
  )
  const node = new ProgramRun(['--journal', data, '--load', purse])
  node.child.stdin.write('spawn purse bank/ada\nask bank/ada pay 5\nask bank/ada pay 6\n')
  await node.until(/undefined\nundefined\n/)
  expect(await runProgram(['journal', 'verify', data])).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^folder-locked: /),
  })
  node.child.stdin.end('state bank/ada --at 1\n')
  expect(await node.ended).toMatchObject({ code: 0, out: expect.stringMatching(/\{ balance: 5 \}\n$/) })
  const exported = await runProgram(['journal', 'export', data, join(folder, 'out.ndjson'), '--json'])
  expect(exported).toMatchObject({ code: 0, err: '' })
  expect(JSON.parse(exported.out)).toMatchObject({ command: 'journal export', data: { records: 2 } })
  const copy = join(folder, 'copy')
  expect(await runProgram(['journal', 'import', copy, join(folder, 'out.ndjson')])).toMatchObject({
    code: 0,
    err: '',
  })
  const again = await runProgram([
    '--journal',
    copy,
    '--load',
    purse,
    'replay',
    'bank/ada',
    '--definition',
    'purse',
  ])
  expect(again).toMatchObject({ code: 0, out: expect.stringMatching(/balance: 11 \}\n$/) })
})
