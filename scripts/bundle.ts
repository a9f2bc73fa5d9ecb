// Bundles the package, and deletes the type declarations that no entry point reaches. Prints only warnings.
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'rolldown'
import config from '../rolldown.config.ts'
import { packCompiler } from './pack-compiler.ts'
import type { BuildOptions } from 'rolldown'

const root = join(import.meta.dirname, '..')
const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  exports: Record<string, { types?: string; 'module-sync'?: { require: string } }>
}

const { output } = await build(config as BuildOptions)

const requireEntry = `// The entry for require(). A loader such as tsx would compile index.js to CommonJS, which makes a second copy of Troupe
// beside the one that import() loads. So under such a loader, Node.js is given an ES module directly.
if (module.constructor._extensions?.['.mjs'] === undefined) module.exports = require('./index.js')
else module._compile("export * from './index.js'", __filename + '.mjs', 'module')
`
for (const { 'module-sync': entry } of Object.values(exports)) {
  if (entry === undefined) continue
  const chunk = output.find(({ fileName }) => `./dist/${fileName}` === entry.require.replace(/cjs$/, 'js'))
  if (chunk?.type !== 'chunk') throw new Error(`${entry.require} has no module`)
  const names = `// Node.js reads these names for import(require.resolve(…)).\n0 && (module.exports = { ${chunk.exports.join(', ')} })\n`
  writeFileSync(join(root, entry.require), requireEntry + names)
}

const reached = new Set(Object.values(exports).flatMap(({ types }) => (types ? [join(root, types)] : [])))
for (const file of reached) {
  const imports = readFileSync(file, 'utf8').matchAll(
    /\b(?:from|import|module)[ (]['"](\.[^'"]+)\.[jt]s['"]/g,
  )
  for (const [, path] of imports) reached.add(join(dirname(file), `${path}.d.ts`))
}
for (const file of globSync('dist/**/*.d.ts', { cwd: root }))
  if (!reached.has(join(root, file))) rmSync(join(root, file))

// This comes last, because the compiler has type declarations of its own.
packCompiler(root)
