// Bundles the package into few files, because each file costs start-up time. tsc writes the types and Vite the inspector.
import { cpSync, globSync } from 'node:fs'
import { isAbsolute, join, posix, relative, sep } from 'node:path'
import { defineConfig } from 'rolldown'
import manifest from './package.json' with { type: 'json' }
import { startChunks } from './scripts/start-chunks.ts'
import type { Plugin } from 'rolldown'

const root = import.meta.dirname

/** Modules that are imported by name or located by path at run time. All others go into `shared`. */
const entries = [
  'index.ts',
  'troupe.ts',
  ...globSync(
    ['{node,actors,scenarios}/**/*-entry.ts', 'node/client/**/index.ts', 'actors/*/{index,cli,demo}.ts'],
    { cwd: root },
  ),
  'node/platform/tables/index.ts',
  'scenarios/testing/index.ts',
  'scenarios/chaos/index.ts',
  'scenarios/chaos/attach/guest.ts',
  'scenarios/chaos/hosts/packet-switch.ts',
  ...globSync('scenarios/chaos/members/{member,intruder,recording-actors,ledger,thread-crasher}.ts', {
    cwd: root,
  }),
  ...globSync('scenarios/stories/*/*.ts', { cwd: root }),
].map((file) => file.replaceAll('\\', '/'))

/** Makes `import.meta.url` refer to the path of the source module, whichever chunk it ends up in. */
const places: Plugin = {
  name: 'places',
  transform(code, id) {
    if (/^\0|node_modules/.test(id) || !code.includes('import.meta.url')) return null
    const place = relative(root, id).replaceAll('\\', '/').replace(/\.ts$/, '.js')
    return { code: code.replaceAll('import.meta.url', `__troupePlace(${JSON.stringify(place)})`) }
  },
  renderChunk(code, { fileName }) {
    return code.replaceAll(/__troupePlace\("([^"]+)"\)/g, (_, place: string) => {
      const way = posix.relative(posix.dirname(fileName), place)
      return `new URL(${JSON.stringify(way)}, import.meta.url).href`
    })
  },
}

/** Importing one of these built-in modules evaluates its lazy properties. For `http`, that loads all of `fetch`. */
const lazyBuiltIns: Plugin = {
  name: 'lazy-built-ins',
  renderChunk: (code) =>
    code.replaceAll(
      /^import (\{[^}]+\}) from ("node:(?:http|fs|util|tls|process)");$/gm,
      (_, names: string, id: string) =>
        `const ${names.replaceAll(' as ', ': ')} = globalThis.process.getBuiltinModule(${id});`,
    ),
}

/** Copies the folders named `assets`, and the licences of the bundled libraries. */
const assets: Plugin = {
  name: 'assets',
  writeBundle() {
    cpSync(join(root, 'node_modules/effect/LICENSE'), join(root, 'dist/shared/effect.LICENSE'))
    cpSync(join(root, 'node_modules/valibot/LICENSE.md'), join(root, 'dist/shared/valibot.LICENSE.md'))
    cpSync(join(root, 'node_modules/@orama/stemmers/LICENSE.md'), join(root, 'dist/shared/orama.LICENSE.md'))
    for (const name of ['NOTICE.md', 'THIRD_PARTY_LICENSES.md'])
      cpSync(
        join(root, 'node_modules/@zxcvbn-ts/language-common', name),
        join(root, `dist/shared/zxcvbn.${name}`),
      )
    for (const folder of globSync('{node,actors,scenarios}/**/assets', {
      cwd: root,
      exclude: ['**/web/**', '**/dist/**'],
    }))
      cpSync(join(root, folder), join(root, 'dist', folder), { recursive: true })
  },
}

/**
 * Node.js parses all imports before it runs any, so no code can check the version first. A version without `using`
 * fails at this line of the entry, and its SyntaxError quotes the name.
 */
const versionCheck = '{ using Troupe_needs_Node_js_24_7_or_newer = null }'

/** The entries that a program imports. The client also runs in browsers, and the command checks the version itself. */
const libraryEntries = new Set(
  Object.entries(manifest.exports).flatMap(([name, target]) =>
    typeof target === 'object' && 'default' in target && !['./client', './react'].includes(name)
      ? target.default
      : [],
  ),
)

/** Each thread keeps the source of its modules, with two bytes for every character if one character needs that. */
const oneByteSources: Plugin = {
  name: 'one-byte-sources',
  generateBundle(_, files) {
    // An escape would change a raw string.
    for (const file of Object.values(files))
      if (file.type === 'chunk' && !file.code.includes('String.raw'))
        file.code = file.code.replaceAll(
          /[\u0080-\uffff]/g,
          (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
        )
  },
}

export default defineConfig({
  input: Object.fromEntries(entries.map((file) => [file.replace(/\.ts$/, ''), `./${file}`])),
  platform: 'node',
  preserveEntrySignatures: 'allow-extension',
  resolve: { conditionNames: ['troupe-source', 'import', 'node', 'default'] },
  // Dependencies stay ordinary packages, so that users get their security fixes. The exceptions are effect, of whose
  // 87 MB the schemas use under 1 MB, valibot, whose optional peer would put TypeScript into the image, zxcvbn's
  // password list, and one of Orama's stemmers.
  external: (id) =>
    /^[@\w]/.test(id) && !isAbsolute(id) && !/^(troupe|effect|valibot|@orama|@zxcvbn-ts)(\/|$)/.test(id),
  plugins: [places, lazyBuiltIns, assets, oneByteSources],
  output: {
    dir: 'dist',
    postBanner: ({ fileName }) => (libraryEntries.has(`./dist/${fileName}`) ? versionCheck : ''),
    // The type declarations have the docstrings.
    comments: { jsdoc: false },
    codeSplitting: {
      includeDependenciesRecursively: false,
      groups: [{ name: startChunks(root), debugName: 'start' }],
    },
    entryFileNames: '[name].js',
    // Stack traces recognize the runtime's own frames by this folder.
    chunkFileNames: ({ moduleIds }) =>
      `${moduleIds.length > 0 && moduleIds.every((id) => relative(root, id).startsWith(`scenarios${sep}`)) ? 'scenarios/' : ''}shared/[name]-[hash].js`,
  },
})
