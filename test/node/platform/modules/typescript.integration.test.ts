import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { startNode } from 'troupe'
import { consultedFileListeners } from '../../../../node/platform/modules/typescript/consulted-files.ts'
import { scratchProject } from '../../../support/project.ts'
import { habits } from './habits.ts'
import type { ProjectFiles } from '../../../support/project.ts'

const node = await startNode({ threads: 1, threadStallMs: 30_000 })
afterAll(() => node.stop())
let count = 0

function projectWith(files: ProjectFiles) {
  const name = `probe-${++count}`
  const project = scratchProject({
    'package.json': { type: 'module' },
    'app.ts': `import { defineActor } from 'troupe'
      import { value } from './main.ts'
      export const probe = defineActor('${name}', { on: { value: () => value } })`,
    ...files,
  })
  /** What main.ts exports in the main thread and in a worker. */
  async function values() {
    await node.load(join(project.folder, 'app.ts'))
    return await Promise.all(
      [0, 1].map(async (thread) => {
        const ref: any = await node.spawn(node.definitions.get(name) as any, {
          name: `${name}-${thread}`,
          place: { thread },
        })
        return await ref.ask('value')
      }),
    )
  }
  return { ...project, values }
}

/** Imports main.ts in a new process. */
function valueIn(folder: string, prelude = '') {
  const main = JSON.stringify(pathToFileURL(join(folder, 'main.ts')))
  const script = `${prelude}; console.log(JSON.stringify((await import(${main})).value))`
  return JSON.parse(
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' }),
  )
}

test.each(Object.entries(habits))('loads %s in every thread', async (_, files) => {
  using project = projectWith(files)
  expect(await project.values()).toEqual([7, 7])
})

test('keeps the function text, side effects and live bindings of what Node.js can load', async () => {
  using project = projectWith({
    'main.ts': `import { Plugin } from './plugin.ts'
      import { count, raise } from 'untyped'
      import data from './a.json' with { type: 'json' }
      const index = <T,>({ größe }: { größe: T /* é */ },\r\n plugin?: Plugin): object => ({ größe } as object)
      raise()
      export const value = [String(index), globalThis.hasPlugin, count, data]`,
    'plugin.ts': 'globalThis.hasPlugin = true\nexport class Plugin {}',
    'a.json': '1',
    'node_modules/untyped/index.js': 'let count=0;const raise=()=>count++;export{count,raise}',
    'tsconfig.json': { extends: 'not-installed' },
  })
  const native = valueIn(project.folder)
  expect(await project.values()).toEqual([native, native])
})

test.each(['enum A { b }', 'type A = 1'])(
  'names the original line in a stack trace, after "%s"',
  async (line) => {
    using project = projectWith({
      'main.ts': `import {\nRef,\n} from 'troupe'\n${line}\n\n\n\nvoid __dirname\nexport const value = new Error().stack`,
    })
    for (const stack of await project.values()) expect(stack).toContain('main.ts:9:22')
  },
)

test.each<[ProjectFiles, RegExp]>([
  [{ 'main.ts': 'enum A { b }\n\n\nlet a b\n\n' }, /SyntaxError.*project-\w+.main\.ts:4/],
  [
    { 'main.ts': 'enum A { b }\n\n\nthrow new Error("no")\nexport let value' },
    /no \(.*project-\w+.main\.ts:4/,
  ],
  [{ 'main.ts': "export { value } from './gone'" }, /Cannot find module .*gone/],
  [{ 'main.ts': "export { value } from './a'", 'a.ts': 'export {}' }, /export named 'value'/],
  [
    { 'main.ts': "import { typo } from './a.cjs'\nexport const value = typo", 'a.cjs': '' },
    /export named 'typo'/,
  ],
  [
    { 'main.ts': '@a class A {}', 'tsconfig.json': { extends: './gone.json' } },
    /tsconfig\.json cannot be read.*gone/,
  ],
  [
    { 'main.ts': '@a class A {}', 'tsconfig.json': '{\n<<<<<<< HEAD\n}' },
    /syntax error at .*tsconfig\.json:2/,
  ],
  [{ 'main.ts': '@a class A {}', 'tsconfig.json': '{\0}\0' }, /not UTF-8/],
  [
    { 'main.ts': '@a class A {}', 'tsconfig.json': { compilerOptions: { target: '2020' } } },
    /not a valid target/,
  ],
  [
    { 'main.ts': "import './a.cts'; export let value", 'a.cts': "import './gone'" },
    /gone' imported from .*a\.cts/,
  ],
])('reports the mistake in %j', async (files, message) => {
  using project = projectWith(files)
  await expect(project.values()).rejects.toThrow(message)
})

test('compiles a file again when it or its settings change', () => {
  const main = (name: string) => `enum A {}\nexport const value = Object.keys(new (class { ${name}?: 1 })())`
  const hooks = `(await import('${import.meta.resolve('../../../../node/platform/modules/module-hooks.ts')}')).registerModuleHooks()`
  using project = projectWith({ 'main.ts': main('a') })
  expect(valueIn(project.folder, hooks)).toEqual(['a'])
  project.write({ 'main.ts': main('b') })
  expect(valueIn(project.folder, hooks)).toEqual(['b'])
  project.write({ 'tsconfig.json': { compilerOptions: { useDefineForClassFields: false } } })
  expect(valueIn(project.folder, hooks)).toEqual([])
})

test.each([
  ['commonjs', 'es2021', 'ada'],
  ['commonjs', 'es2022', undefined],
  ['module', 'es2021', 'ada'],
])('a declared field in a %s package for %s has the value %s', async (type, target, name) => {
  using project = projectWith({
    'package.json': { type },
    'tsconfig.json': { compilerOptions: { module: 'nodenext', target } },
    'main.ts': `import { Ref } from 'troupe'
      class Base { constructor(given: object) { Object.assign(this, given) } }
      class User extends Base { #ref?: Ref; name!: string; age = this.#ref ?? 3 }
      export const value = { ...new User({ name: 'ada' }) }`,
  })
  for (const user of await project.values()) expect(user).toEqual({ name, age: 3 })
})

test('finds the members of JSON and CommonJS namespaces that are not read with a dot', async () => {
  using project = projectWith({
    'a.json': { 'a-b': 1 },
    'b.json': { b: 2 },
    'c.cjs': 'Object.assign(exports, { c: 3, d: 4 })',
    'main.ts': `import * as json from './a.json'
      import * as library from './c.cjs'
      const key = 'a-b', { c } = library
      export const value = [json[key], (await import('./b.json')).b, c, library['d']]`,
  })
  for (const value of await project.values()) expect(value).toEqual([1, 2, 3, 4])
})

test('loads a module whose default export names an interface', async () => {
  using project = projectWith({
    'user.ts': 'interface User {}\nexport default User',
    'main.ts': "export { default as User } from './user'\nexport const value = 7",
  })
  expect(await project.values()).toEqual([7, 7])
})

test('reports an extended tsconfig file, so that dev watches it', async () => {
  using project = projectWith({
    'tsconfig.json': { extends: './base.json' },
    'base.json': {},
    'main.ts': 'export enum value {}',
  })
  const consulted: string[] = []
  const listener = (path: string) => void consulted.push(path)
  consultedFileListeners.add(listener)
  await project.values().finally(() => consultedFileListeners.delete(listener))
  expect(consulted).toContain(join(project.folder, 'base.json'))
})

test('warns if class fields depend on settings that cannot be read', async () => {
  using project = projectWith({
    'package.json': {},
    'tsconfig.json': { extends: './gone.json' },
    'main.ts': 'class A { a?: 1 }\nexport const value = 7',
  })
  const [[warning]] = await Promise.all([once(process, 'warning'), project.values()])
  expect(warning.message).toMatch(/main\.ts, are set to undefined.*gone\.json/)
})

test('a worker that compiles a module for a handler has not stalled', async () => {
  using project = scratchProject({
    'app.ts': `import { defineActor } from 'troupe'
      export const lazy = defineActor('lazy', { on: { value: async () => (await import('./late')).Late.Last } })`,
    'late.ts': `export enum Late { ${Array.from({ length: 2_000 }, (_, index) => `M${index}`).join()}, Last = M7 }`,
  })
  await using other = await startNode({ threads: 1 })
  await other.load(join(project.folder, 'app.ts'))
  const ref: any = await other.spawn(other.definitions.get('lazy') as any, {
    name: 'a',
    place: { thread: 1 },
  })
  expect(await ref.ask('value', undefined, { timeoutMs: 60_000 })).toBe(7)
})

test('a worker reports the files that dev must watch, and shares the cache after a change of V8 flags', () => {
  const own = (path: string) => JSON.stringify(import.meta.resolve(`../../../../${path}`))
  using project = projectWith({
    'app.ts': `import { defineActor } from 'troupe'
      import { readCache } from ${own('node/platform/modules/typescript/cache.ts')}
      export const lazy = defineActor('lazy', { on: { read: (_, key) => import('./late').then(() => readCache(key)) } })`,
    'late/index.ts': 'export {}',
    'main.mjs': `import { setFlagsFromString } from 'node:v8'
      import { startNode } from ${own('index.ts')}
      import { onImportedFile } from ${own('node/platform/modules/imported-files.ts')}
      import { writeCache } from ${own('node/platform/modules/typescript/cache.ts')}
      writeCache(import.meta.url, 'shared entry')
      setFlagsFromString('--expose-gc')
      const reported = new Promise((resolve) => onImportedFile((path) => {
        if (path.startsWith(import.meta.dirname)) console.log(path)
        if (/late.index/.test(path)) resolve()
      }))
      const node = await startNode({ threads: 1, load: ['app.ts'] })
      const ref = await node.spawn(node.definitions.get('lazy'), { name: 'a', place: { thread: 1 } })
      console.log(await ref.ask('read', import.meta.url, { timeoutMs: 30_000 }))
      await reported
      await node.stop()`,
  })
  const output = execFileSync(process.execPath, ['main.mjs'], {
    cwd: project.folder,
    encoding: 'utf8',
    timeout: 60_000,
    // Vitest turns the cache off while it measures coverage.
    env: { ...process.env, NODE_DISABLE_COMPILE_CACHE: undefined },
  })
  expect(output).toContain('shared entry')
  for (const file of ['late.ts', 'late/index.ts']) expect(output).toContain(join(project.folder, file))
})
