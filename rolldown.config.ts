// The build of what the package runs: few files, because a process that starts pays for each. The types are made by tsc.
import { globSync, readFileSync } from 'node:fs'
import { posix, relative } from 'node:path'
import { defineConfig } from 'rolldown'
import type { Plugin } from 'rolldown'

const root = import.meta.dirname

/** What is found by its name, or by its place beside other files. All else lies in `shared`. */
const entries = [
  'index.ts',
  'troupe.ts',
  'node/threads/thread-entry.ts',
  'scenarios/testing/index.ts',
  'scenarios/chaos/index.ts',
  'scenarios/chaos/attach/guest.ts',
  'scenarios/chaos/hosts/packet-switch.ts',
  ...globSync('scenarios/chaos/members/{member,intruder,recording-actors,ledger,thread-crasher}.ts', {
    cwd: root,
  }),
  ...globSync('scenarios/*/*.ts', { cwd: root, exclude: ['scenarios/{chaos,sim,stage,testing}/**'] }),
]

/** A module finds what lies beside it from where its source lies, whichever file it is in. */
const places: Plugin = {
  name: 'places',
  transform(code, id) {
    if (/^\0|node_modules/.test(id) || !code.includes('import.meta.url')) return null
    const place = relative(root, id).replace(/\.ts$/, '.js')
    return { code: code.replaceAll('import.meta.url', `__troupePlace(${JSON.stringify(place)})`) }
  },
  renderChunk(code, { fileName }) {
    return code.replaceAll(/__troupePlace\("([^"]+)"\)/g, (_, place: string) => {
      const way = posix.relative(posix.dirname(fileName), place)
      return `new URL(${JSON.stringify(way)}, import.meta.url).href`
    })
  },
}

/** The packages that are in these files keep their licences. */
const licences: Plugin = {
  name: 'licences',
  generateBundle(_options, bundle) {
    const modules = Object.values(bundle).flatMap((part) => (part.type === 'chunk' ? part.moduleIds : []))
    const folders = modules.flatMap((id) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(id)?.[0] ?? [])
    const texts = [...new Set(folders)].toSorted().map((folder) => {
      const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8')) as Package
      const files = globSync('{LICENSE,LICENCE,license,licence}*', { cwd: folder }).toSorted()
      const said = files.map((file) => readFileSync(`${folder}/${file}`, 'utf8').trim())
      if (said.length === 0)
        said.push(
          'It brings no text of its licence. That of Apache-2.0 is in the file LICENSE of this package.',
        )
      return [`${name} ${version}: ${license}`, ...said].join('\n\n')
    })
    this.emitFile({ type: 'asset', fileName: 'licences.txt', source: `${texts.join('\n\n---\n\n')}\n` })
  },
}

interface Package {
  readonly name: string
  readonly version: string
  readonly license: string
}

export default defineConfig({
  input: Object.fromEntries(entries.map((file) => [file.replace(/\.ts$/, ''), `./${file}`])),
  platform: 'node',
  resolve: { conditionNames: ['troupe-source', 'import', 'node', 'default'] },
  // They bring compiled code.
  external: ['classic-level', 'msgpackr'],
  plugins: [places, licences],
  output: {
    dir: 'dist',
    entryFileNames: '[name].js',
    // Stacks tell by the folder what is the runtime's own.
    chunkFileNames: ({ moduleIds }) =>
      `${moduleIds.every((id) => id.includes('/scenarios/')) ? 'scenarios/' : ''}shared/[name]-[hash].js`,
  },
})
