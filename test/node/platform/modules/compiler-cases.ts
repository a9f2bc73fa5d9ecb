// Code whose meaning differs between tsc, Node.js and compilers that see one file. Each main.ts exports `value`.

const decorator = 'const mark: any = () => {}'
const hiddenNames = { 'old.cjs': 'module.exports = Object.assign(() => 1, { two: 2 })' }
const effect = {
  'a.ts': "import { log } from './log.js'; log.push('ran'); export class A {}; export type T = 1",
  'log.ts': 'export const log: string[] = []',
}

export const anyFormat: Record<string, Record<string, string>> = {
  'class fields': {
    'main.ts': `class Base { seen = 0; set size(size: number) { this.seen = size } }
      class Box extends Base { size = 4 }
      class Failure extends Error { message: string }
      export const value = [new Box(), new Failure('no').message]`,
  },
  'enums with imported values': {
    'main.ts': "import { five, Kind } from './a.js'; export enum value { P = five, Q, S = Kind.Paid }",
    'a.ts': "export const five = 5; export const enum Kind { Paid = 'paid' }",
  },
  'an ambient enum': { 'main.ts': 'declare const enum E { A = 3 }; export const value = E.A' },
  'decorator metadata': {
    'main.ts': `import { Kind, Shape, Db, Ids } from './a.js'; ${decorator}
      export const value: string[] = []
      Reflect.metadata = (_, type) => () => void value.push(type.name)
      class A { @mark a: Kind; @mark b: Shape; @mark c: Db; @mark d: Ids; @mark e: string | null; @mark f: Date; @mark g: Cents }`,
    'a.ts':
      "export enum Kind { A = 'a' }; export interface Shape {}; export class Db {}; export type Ids = string[]",
    'global.d.ts': 'type Cents = number',
  },
  'a decorator that replaces its class': {
    'main.ts': `const extend = (base: any): any => class extends base { added = 1 }
      @extend class A { static create() { return new A() } }
      export const value = A.create()`,
  },
  'an import that is used as a type': {
    'main.ts':
      "import { A } from './a.js'; import { log } from './log.js'; let a: A; export const value = log",
    ...effect,
  },
  'a shadowed import': {
    'main.ts':
      "import { A } from './a.js'; import { log } from './log.js'; export const value = ((A) => A)(log)",
    ...effect,
  },
  'a type that is exported again': {
    'main.ts': "import * as all from './all.js'; export const value = [Object.keys(all), all.log]",
    'all.ts': "export { T } from './a.js'; export { log } from './log.js'",
    ...effect,
  },
  'outdated output beside its source': {
    'main.ts': "export * from './a.js'",
    'a.ts': "export const value = 'new'",
    'a.js': "throw new Error('outdated')",
  },
}

export const commonJsOnly: Record<string, Record<string, string>> = {
  'a statement between imports': {
    'main.ts': "import { log } from './log'; log.push('first'); import './a'; export const value = log",
    ...effect,
  },
  'a changing export': {
    'main.ts': "import { count, raise } from './a.cjs'; raise(); export const value = count",
    'a.cjs': 'exports.count = 0; exports.raise = () => exports.count++',
  },
  'names that Node.js does not detect': {
    'main.ts':
      "import { two } from './all'; export const value = import('./old.cjs').then((old) => [two, old.two])",
    'all.ts': "export * from './old.cjs'",
    ...hiddenNames,
  },
  'namespaces without interop': {
    'main.ts': `import * as old from './old.cjs'; import * as list from './list.json'; import * as a from './a'
      export const value = [old(), list, Object.keys(a)]`,
    'list.json': '[4, 5]',
    'a.ts': 'export const z = 1, a = 2',
    ...hiddenNames,
  },
  'export = and module': {
    'main.ts': "import a = require('./a'); export const value = [a, require.main === module]",
    'a.ts': "import { sep } from 'node:path'; export = sep",
  },
  'decorated classes in a cycle': {
    'main.ts': `import { B } from './b'; ${decorator}; export class A { @mark b: B }; export const value = B.name`,
    'b.ts': `import { A } from './main'; ${decorator}; export class B { @mark a: A }`,
  },
  'JavaScript with imports': {
    'main.ts': "export { value } from './a'",
    'a.js': 'export const value = typeof __dirname',
  },
}
