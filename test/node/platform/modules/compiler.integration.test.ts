// Loaded code gives the same result as a build of the whole project, or as Node.js if Node.js can load it.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import ts from 'typescript-api'
import { expect, test } from 'vitest'
import { scratchProject } from '../../../support/project.ts'
import { anyFormat, commonJsOnly } from './compiler-cases.ts'

const hooks = import.meta.resolve('../../../../node/platform/modules/module-hooks.ts')
const decorators = { experimentalDecorators: true, emitDecoratorMetadata: true }

function valueOf(loader: 'node' | 'troupe', ...path: string[]) {
  const load = loader === 'node' ? 'import' : `(await import('${hooks}')).importUserModule`
  const script = `console.log(JSON.stringify(await (await ${load}('${pathToFileURL(join(...path)).href}')).value))`
  return JSON.parse(
    execFileSync(process.execPath, ['--input-type=module', '-e', script], {
      encoding: 'utf8',
      stdio: 'pipe',
    }),
  )
}

test.each([
  [
    'commonjs',
    { module: 'commonjs', target: 'es2021', strict: false, esModuleInterop: false },
    { ...commonJsOnly, ...anyFormat },
  ],
  ['commonjs', { module: 'nodenext', target: 'es2023' }, anyFormat],
  ['module', { module: 'nodenext', target: 'es2021' }, anyFormat],
])('a %s package with %j behaves like its build', (type, options, cases) => {
  const config = {
    compilerOptions: { ...options, ...decorators, allowJs: true, noCheck: true, lib: ['es5'], outDir: 'out' },
  }
  const names = Object.keys(cases)
  using project = scratchProject({
    'package.json': { type },
    'tsconfig.json': config,
    'main.ts': `${names.map((name, index) => `import { value as v${index} } from './${name}/main.js'`).join('\n')}
      export const value = (async () => ({ ${names.map((name, index) => `'${name}': await v${index}`).join()} }))()`,
  })
  for (const [name, files] of Object.entries(cases))
    for (const [file, text] of Object.entries(files)) project.write({ [`${name}/${file}`]: text })
  const parsed = ts.parseJsonConfigFileContent(config, ts.sys, project.folder)
  ts.createProgram(parsed.fileNames, parsed.options).emit()
  const built = valueOf('node', project.folder, 'out/main.js')
  expect(Object.keys(built)).toEqual(names)
  expect(valueOf('troupe', project.folder, 'main.ts')).toEqual(built)
})

test('an app that Node.js can load keeps its meaning under settings for CommonJS', () => {
  using project = scratchProject({
    'package.json': {},
    'tsconfig.json': { compilerOptions: { module: 'commonjs', target: 'es2021' } },
    'main.ts': `import first, { /* x, */ b, d as renamed, type T, "e f" as e, sep } from './a.ts'
      import old, { two } from './old.cjs'
      // import { gone } from './gone'
      export const value = [String((x: T) => [first, b, renamed, e, sep]), old.default, two, typeof require]`,
    'a.ts': `export const a = Math.max(1, 2), b = 2, { c: [d] } = { c: [3] }
      export { a as "e f", a as default }; export * from 'node:path'`,
    'old.cjs': "module.exports = require('./inner.cjs')",
    'inner.cjs': 'exports.__esModule = true; exports.default = 1; exports.two = 2',
  })
  expect(valueOf('troupe', project.folder, 'main.ts')).toEqual(valueOf('node', project.folder, 'main.ts'))
})

test('compiles a file again when a constant that it imports through an alias changes', () => {
  using project = scratchProject({
    'tsconfig.json': { extends: './config/base.json' },
    'config/base.json': { compilerOptions: { paths: { '@/*': ['../*'] } } },
    'main.ts': "import { first } from '@/a'; enum E { A = first, B }; export const value = E.B",
  })
  for (const first of [1, 5]) {
    project.write({ 'a.ts': `export const first = ${first}` })
    expect(valueOf('troupe', project.folder, 'main.ts')).toBe(first + 1)
  }
})

test.each([
  ['module', /class fields of .*main\.ts depend on compiler settings.*gone\.json/],
  ['commonjs', /imports and exports of .*main\.ts depend on compiler settings.*gone\.json/],
])('refuses to guess the settings of a %s package', (type, message) => {
  using project = scratchProject({
    'package.json': { type },
    'tsconfig.json': { extends: './gone.json' },
    'main.ts': 'enum E {}; export class User { name?: string }',
  })
  expect(() => valueOf('troupe', project.folder, 'main.ts')).toThrow(message)
})

test('compiles decorator metadata again when a declaration file is added', () => {
  using project = scratchProject({
    'tsconfig.json': { compilerOptions: decorators },
    'main.ts': `export let value; Reflect.metadata = (_, type) => { value = type.name }
      class A { @(() => {}) id: Id }`,
  })
  expect(valueOf('troupe', project.folder, 'main.ts')).toBe('Object')
  project.write({ 'types/id.d.ts': 'type Id = string' })
  expect(valueOf('troupe', project.folder, 'main.ts')).toBe('String')
})
