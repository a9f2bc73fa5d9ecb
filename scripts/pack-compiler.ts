// Copies the TypeScript compiler into the build. It is minified and compressed, and lacks its editor support.
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { brotliCompressSync, constants } from 'node:zlib'
import { minifySync } from 'rolldown/utils'

/** The compiler finds its declarations beside its own file name. */
const loader = `const file = __filename + '.br'
module._compile(require('node:zlib').brotliDecompressSync(require('node:fs').readFileSync(file)).toString(), file, 'commonjs')
`

export function packCompiler(root: string): void {
  const from = join(root, 'node_modules/typescript-api')
  const to = join(root, 'dist/node/platform/modules/typescript/compiler')
  const { code, errors } = minifySync('typescript.cjs', readFileSync(join(from, 'lib/typescript.js'), 'utf8'))
  if (errors.length > 0) throw new Error(`Cannot minify TypeScript: ${errors[0]?.message}`)
  mkdirSync(to, { recursive: true })
  const notice =
    '// TypeScript, copyright Microsoft Corporation, under Apache-2.0. Changed only by minification.\n'
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9 }
  writeFileSync(join(to, 'typescript.cjs.br'), brotliCompressSync(notice + code, { params }))
  writeFileSync(join(to, 'typescript.cjs'), notice + loader)
  for (const file of globSync('*.txt', { cwd: from })) cpSync(join(from, file), join(to, file))
  // Only an editor would show the docstrings. Each file keeps its licence, which is another kind of comment.
  for (const file of globSync('lib/lib.{es,decorators}*.d.ts', { cwd: from })) {
    const declarations = readFileSync(join(from, file), 'utf8').replaceAll(/^ *\/\*\*.*?\*\/\s*/gms, '')
    writeFileSync(join(to, basename(file)), `// Changed only by removing docstrings.\n${declarations}`)
  }
}
