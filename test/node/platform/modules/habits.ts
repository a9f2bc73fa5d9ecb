// Small projects in the styles that TypeScript teams use. The main.ts of each exports `value`, which is 7.
import type { ProjectFiles } from '../../../support/project.ts'

const seven = 'export const seven: number = 7'
const from = (specifier: string) => `import { seven } from '${specifier}'\nexport const value = seven`
const settings = (compilerOptions: object) => ({ 'tsconfig.json': { compilerOptions } })
const hiddenNames = { 'node_modules/old/index.js': 'module.exports = (() => ({ seven: 7 }))()' }
const compiledDefault = { 'node_modules/old/index.js': 'exports.__esModule = true; exports.default = 7' }
const commonJs = { 'package.json': { type: 'commonjs' } }

export const habits: Record<string, ProjectFiles> = {
  'a folder whose main names the output': {
    'main.ts': from('./a'),
    'a/package.json': { main: 'b.js' },
    'a/b.ts': seven,
  },
  'a package without main': { 'main.ts': from('lib'), 'node_modules/lib/index.ts': seven },
  'a path inside a package, from CommonJS': {
    ...commonJs,
    ...settings({ module: 'commonjs' }),
    'main.ts': from('lib/src/a'),
    'node_modules/lib/src/a.ts': seven,
  },
  'subpath imports that name an old build': {
    'package.json': { type: 'module', imports: { '#a': './dist/a.js' } },
    ...settings({ rootDir: 'src', outDir: 'dist' }),
    'main.ts': from('./src/b'),
    'src/b.ts': "export { seven } from '#a'",
    'src/a.ts': seven,
    'dist/a.js': 'export const seven = 6',
  },
  'a shared file outside the folder of tsconfig.json': {
    'main.ts': from('./server/a'),
    'server/tsconfig.json': { compilerOptions: { target: 'es2020' } },
    'server/a.ts': "export * from '../shared/b'",
    'shared/b.ts': 'class A { n = 7 }; class B extends A { n!: number }; export const seven = new B().n',
  },
  'a file that a referenced project imports but does not include': {
    'tsconfig.json': { files: [], references: [{ path: './server.json' }] },
    'server.json': { files: ['main.ts'], compilerOptions: { paths: { '@/*': ['./*'] } } },
    'main.ts': from('@/a'),
    'a.ts': "export * from '@/b'",
    'b.ts': seven,
  },
  'a defined field that reads a parameter property': {
    ...settings({ target: 'es2020', useDefineForClassFields: true }),
    'main.ts':
      'class A { b = this.a + 1; constructor(public a: number) {} }; export const value = new A(6).b',
  },
  'a type of Node.js that is exported again': {
    'main.ts': "export { Readable, ReadableOptions } from 'stream'; export const value = 7",
  },
  'JSON that is imported in both ways': {
    'main.ts': "import a from './a.json'; export const value = a.b + (await import('./a.json')).c",
    'a.json': { b: 3, c: 4 },
  },
  'no extension': { 'main.ts': from('./a.service'), 'a.service.ts': seven },
  'a default interface that is exported again': {
    'main.ts': "export { default as Shape, seven as value } from './a'",
    'a.ts': `export default interface Shape {}\n${seven}`,
  },
  'a default import from a file that has only types': {
    'main.ts': "import Shape from './a.ts'\nexport const value: Shape = 7",
    'a.ts': 'export default interface Shape {}',
  },
  'an index file': { 'main.ts': from('./lib'), 'lib/index.ts': seven },
  '.js for .ts': { 'main.ts': from('./a.js'), 'a.ts': seven },
  'a .js file beside its source': {
    'main.ts': from('./a.js'),
    'a.js': 'export const seven = 7',
    'a.ts': 'throw 1',
  },
  'inherited paths, with BOM and comments': {
    'main.ts': `\uFEFF${from('@/a')}`.replaceAll('\n', '\r\n'),
    'src/a.ts': seven,
    'tsconfig.json': '\uFEFF{ // ours\r\n"extends": "./base.json", }',
    'base.json': { compilerOptions: { paths: { '@/*': ['./none/*', './src/*'] } } },
  },
  baseUrl: { 'main.ts': from('src/a'), 'src/a.ts': seven, ...settings({ baseUrl: '.' }) },
  'project references': {
    'main.ts': from('~/a'),
    'a.ts': seven,
    'tsconfig.json': { files: [], references: [{ path: './app.json' }] },
    'app.json': { compilerOptions: { paths: { '~/*': ['./*'] } } },
  },
  'enums and namespaces': {
    'main.ts': "import { Day, N } from './a'\nexport const value = Day.Last + N.one",
    'a.ts': 'export const enum Day { Last = 6 }\nexport namespace N { export const one = 1 }',
  },
  'parameter properties': {
    'main.ts': 'class A { m = this.n; constructor(private n: number) {} }\nexport const value = new A(7).m',
    ...settings({ target: 'ES2017' }),
  },
  'standard decorators': {
    'main.ts': `const plus = (method: any, { kind }: any) => () => method() + kind.length
      class A { @plus one() { return 1 } }
      export const value = new A().one()`,
  },
  'experimental decorators with metadata': {
    'main.ts': `import { Db, Options } from './a'
      let seen: any
      Reflect.metadata = (key, types) => () => { if (key === 'design:paramtypes') seen = types }
      const Injectable = () => () => {}
      @Injectable() class A { constructor(db: Db, options: Options) {} }
      export const value = seen[1] === Object && seen[0].seven`,
    'a.ts': 'export class Db { static seven = 7 }\nexport interface Options {}',
    ...settings({ experimentalDecorators: true, emitDecoratorMetadata: true }),
  },
  'unmarked type imports': {
    'main.ts': `import Shape, { Order, seven } from './a.ts'
      import { Ref } from 'troupe'
      import { Event } from 'only-types'
      import { Props } from './page'
      import { type More } from './page'
      // An Order has a total.
      export const value: Order | Shape | Ref | Event | Props = { Order: seven }['Order']`,
    'a.ts': `export interface Order {}\nexport default interface Shape {}\n${seven}`,
    'page.ts': 'throw new Error("needs a browser")',
  },
  'unmarked type exports': {
    'main.ts': "export { Order, seven as value } from './all'\ninterface Own {}\nexport { Own }",
    'all.ts': "export * from './a'",
    'a.ts': `export type Order = {}\nexport type seven = 7\n${seven}`,
  },
  'a lazy import of a module whose types are imported': {
    'main.ts': "import { N } from './a'\nexport const value: N = (await import('./a')).seven",
    'a.ts': `export type N = number\n${seven}`,
  },
  JSON: {
    'main.ts':
      "import all, { b } from './a.json'\nexport const value = all.a + b + (await import('./c.json')).default",
    'a.json': { a: 1, b: 2 },
    'c.json': '4',
  },
  TSX: {
    'main.ts': from('./mail'),
    'mail.tsx': 'export const seven: number = <b n={7} />',
    'node_modules/ui/jsx-runtime.js': 'exports.jsx = (_, { n }) => n',
    ...settings({ jsx: 'preserve', jsxImportSource: 'ui' }),
  },
  'names of a CommonJS package': { 'main.ts': from('old'), ...hiddenNames },
  'a CommonJS namespace': {
    'main.ts': "import * as old from 'old'\nexport const value = old.seven",
    ...hiddenNames,
  },
  'import = require': {
    'main.ts': "import old = require('old')\nexport const value = old.seven",
    ...hiddenNames,
  },
  'a compiled default export': {
    'main.ts': "import old from 'old'\nexport const value = old",
    ...compiledDefault,
    ...commonJs,
    ...settings({ module: 'commonjs' }),
  },
  'a compiled default export, as Node.js reads it': {
    'main.ts': "import old from 'old'\nexport const { default: value } = old",
    ...compiledDefault,
  },
  'require and __dirname': {
    'main.ts':
      "export const value = require(__dirname + '/a.json') + require('./b').four + require('./c.ts')",
    'a.json': '1',
    'b.ts': 'export const four: number = 4',
    'c.ts': 'module.exports = 2 as number',
    ...commonJs,
  },
  '.cts': { 'main.ts': from('./a.cjs'), 'a.cts': seven },
  'a deployed workspace package': {
    'main.ts': from('@acme/days'),
    'node_modules/@acme/days/package.json': { exports: './src/index.ts' },
    'node_modules/@acme/days/tsconfig.json': { extends: '../../tsconfig.base.json' },
    'node_modules/@acme/days/src/index.ts': "export * from './days'",
    'node_modules/@acme/days/src/days.ts': 'enum Day { Last = 7 }\nexport const seven = Day.Last',
  },
}
