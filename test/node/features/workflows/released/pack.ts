// Packs the journal of a stopped node into a fixture beside this file.
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'

export function pack(journal: string, name: string): void {
  const paths = globSync('**', { cwd: journal }).filter(
    (path) => !path.startsWith('index') && statSync(join(journal, path)).isFile(),
  )
  const files = Object.fromEntries(paths.map((path) => [path, readFileSync(join(journal, path), 'latin1')]))
  writeFileSync(new URL(`${name}.json.br`, import.meta.url), brotliCompressSync(JSON.stringify(files)))
}
