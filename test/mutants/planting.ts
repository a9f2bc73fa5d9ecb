// Copies the source tree, and applies and reverts mutants in the copy.
import { cpSync, existsSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Mutant } from './mutant.ts'

const copied = [
  'index.ts',
  'package.json',
  'tsconfig.json',
  'node-types.d.ts',
  'vitest.config.ts',
  'runtime',
  'supervisors',
  'transports',
  'actors',
  'node',
  'scenarios',
  'scripts',
  'examples',
  'docs',
  'test',
]

const top = join(import.meta.dirname, '../..')

export function copyTree(): string {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-mutants-'))
  // The examples find Troupe through a relative link, which must lead to the copy.
  for (const name of copied.filter((part) => existsSync(join(top, part))))
    cpSync(join(top, name), join(folder, name), { recursive: true, verbatimSymlinks: true })
  symlinkSync(join(top, 'node_modules'), join(folder, 'node_modules'))
  return folder
}

/** Applies a mutant and returns a function that reverts it. Throws unless it matches exactly once. */
export function plant(folder: string, mutant: Mutant): () => void {
  const file = join(folder, mutant.file)
  const source = readFileSync(file, 'utf8')
  const places = source.split(mutant.find).length - 1
  if (places !== 1)
    throw new Error(`${mutant.name}: "${mutant.find}" stands ${places} times in ${mutant.file}`)
  writeFileSync(
    file,
    source.replace(mutant.find, () => mutant.plant),
  )
  return () => writeFileSync(file, source)
}
