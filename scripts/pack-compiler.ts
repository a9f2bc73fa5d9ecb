// Copies the TypeScript compiler into the build. Minified, and without its editor support, it takes a fifth of the space.
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { minifySync } from 'rolldown/utils'

export function packCompiler(root: string): void {
  const from = join(root, 'node_modules/typescript-api')
  const to = join(root, 'dist/node/modules/typescript/compiler')
  const { code, errors } = minifySync('typescript.cjs', readFileSync(join(from, 'lib/typescript.js'), 'utf8'))
  if (errors.length > 0) throw new Error(`Cannot minify TypeScript: ${errors[0]?.message}`)
  mkdirSync(to, { recursive: true })
  const notice =
    '// TypeScript, copyright Microsoft Corporation, under Apache-2.0. Changed only by minification.\n'
  writeFileSync(join(to, 'typescript.cjs'), notice + code)
  for (const file of globSync('*.txt', { cwd: from })) cpSync(join(from, file), join(to, file))
  // Only an editor would show the docstrings. Each file keeps its licence, which is another kind of comment.
  for (const file of globSync('lib/lib.{es,decorators}*.d.ts', { cwd: from })) {
    const declarations = readFileSync(join(from, file), 'utf8').replaceAll(/^ *\/\*\*.*?\*\/\s*/gms, '')
    writeFileSync(join(to, basename(file)), `// Changed only by removing docstrings.\n${declarations}`)
  }
}
