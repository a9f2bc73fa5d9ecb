// Recognizes a test that two releases have unchanged, even if it or the modules that it imports have moved.
import { createHash } from 'node:crypto'
import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join, posix } from 'node:path'

const isFile = (path: string) => existsSync(path) && statSync(path).isFile()

/** Leaves out types, and what a move changes: imports, the folders of relative paths, and line breaks. */
function contentOf(path: string, text: string): string {
  return (path.endsWith('.ts') ? withoutTypes(text) : text)
    .replaceAll(/^import [^']*? from '[^']+'$/gm, '')
    .replaceAll(/(['`])\.\.?\/([\w.-]+\/)*/g, '$1')
    .replaceAll(/\s+/g, ' ')
    .trim()
}

function withoutTypes(text: string): string {
  try {
    return stripTypeScriptTypes(text)
  } catch {
    // Some fixtures have a syntax error on purpose.
    return text
  }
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
  const files = new Map<string, { content: string; helpers: string[] }>()
  const read = (path: string) =>
    files.getOrInsertComputed(path, () => {
      const text = readFileSync(join(folder, path), 'utf8')
      return { content: contentOf(path, text), helpers: helpersOf(folder, path, text) }
    })
  const fingerprintOf = (test: string) => {
    const used = new Set([test])
    for (const path of used) for (const helper of read(path).helpers) used.add(helper)
    const contents = Array.from(used, (path) => read(path).content).toSorted()
    return createHash('sha256').update(JSON.stringify(contents)).digest('hex')
  }
  return new Map(globSync('test/**/*.test.ts', { cwd: folder }).map((path) => [path, fingerprintOf(path)]))
}
