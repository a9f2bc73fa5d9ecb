// The listing of the public API agrees with what the package exports at run time.
import { expect, test } from 'vitest'
import * as troupe from 'troupe'
import { Modules } from '../../scripts/api-listing.ts'
import { readSources, SourceFile } from '../../scripts/source-tree.ts'

test('lists every value and method that "troupe" exports at run time', () => {
  const listed = new Modules(readSources()).listing('index.ts')
  const methods = Object.getOwnPropertyNames(troupe.Mutex.prototype).filter((name) => name !== 'constructor')
  const names = [
    ...Object.keys(troupe),
    ...Object.keys(troupe.param).map((name) => `param.${name}`),
    ...methods.map((name) => `Mutex.${name}`),
  ]
  expect(names.length).toBeGreaterThan(30)
  expect(listed).toEqual(expect.arrayContaining(names))
})

test('follows re-exports and base types, and leaves out private members', () => {
  const files = {
    'index.ts': `export type { Inner as Renamed } from './b.ts'; export * from './a.ts'; export * as all from './b.ts'`,
    'a.ts': `import { Base } from './b.ts'; export class A extends Base { #x = 1; private y = 2; get z() { return 3 } }; const hidden = 1; export type Renamed = 1`,
    'b.ts': `export class Base { run() {} }; export type Inner = { size: number }`,
  }
  const modules = new Modules(Object.entries(files).map(([path, text]) => new SourceFile(path, text)))
  expect(modules.listing('index.ts').join(' ')).toBe(
    'Renamed Renamed.size A A.z A.run all all.Base all.Inner',
  )
})
