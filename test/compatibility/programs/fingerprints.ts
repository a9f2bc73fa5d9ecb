// Recognizes a test that two releases have unchanged, even if it or the modules that it imports have moved.
import { createHash } from 'node:crypto'
import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'

const isFile = (path: string) => existsSync(path) && statSync(path).isFile()

/** Leaves out what a move changes: imports, the folders of relative paths, and line breaks. */
function contentOf(text: string): string {
  return text
    .replaceAll(/^import [^']*? from '[^']+'$/gm, '')
    .replaceAll(/(['`])\.\.?\/([\w.-]+\/)*/g, '$1')
    .replaceAll(/\s+/g, ' ')
    .trim()
}

/**
 * The helpers and fixtures that a file names, by a relative path or as a file beside it. `test/support` only provides
 * the surroundings of all tests, so a change there is no change of a test.
 */
function helpersOf(folder: string, path: string, text: string): string[] {
  const from = posix.dirname(path)
  const named = Array.from(text.matchAll(/['`]([\w./-]+)/g), ([, name]) => posix.join(from, name!))
  return named
    .flatMap((name) => [name, `${name}.ts`])
    .filter((name) => /^test\/(?!support\/)/.test(name) && isFile(join(folder, name)))
}

/** A hash of each test file of a source tree, together with its helpers, by the file's path. */
export function fingerprintsIn(folder: string): Map<string, string> {
  const read = (path: string) => readFileSync(join(folder, path), 'utf8')
  const fingerprintOf = (test: string) => {
    const files = new Set([test])
    for (const path of files) for (const helper of helpersOf(folder, path, read(path))) files.add(helper)
    const contents = Array.from(files, (path) => contentOf(read(path))).toSorted()
    return createHash('sha256').update(JSON.stringify(contents)).digest('hex')
  }
  return new Map(globSync('test/**/*.test.ts', { cwd: folder }).map((path) => [path, fingerprintOf(path)]))
}
