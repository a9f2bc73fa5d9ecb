// Finds which names of a release's source are public, and which of its tests import nothing else.
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { SourceFile } from '../../../scripts/source-tree.ts'

/** The other scenarios are examples on the public API. */
export const implementation =
  'index.ts troupe.ts actors node runtime supervisors transports scenarios/chaos scenarios/sim scenarios/stage scenarios/testing'.split(
    ' ',
  )

/**
 * Internal modules that only provide a test's surroundings, such as a simulated cluster. Without them, most tests of
 * workflows, queries and services would be left out. Each path of a release leads to today's.
 */
export const harnessModules: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    [
      'node/cluster/local/local-nodes.ts',
      'node/cluster/local/local-process.ts',
      'node/journal/memory-journal.ts',
      'node/platform/system/system-clock.ts',
      'runtime/contracts/random.ts',
      'runtime/entity-key.ts',
      'scenarios/testing/test-cluster.ts',
    ].map((path) => [path, path]),
  ),
  'node/platform/system-clock.ts': 'node/platform/system/system-clock.ts',
}

export class PublicImports {
  /** For each module, the entry point that exports each of its public values. */
  readonly exported = new Map<string, Map<string, string>>()
  readonly entries: string[]
  readonly #folder: string
  readonly #files = new Map<string, SourceFile>()

  constructor(folder: string) {
    this.#folder = folder
    const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    this.entries = Object.values<any>(exports)
      .filter((one) => one.default)
      .map((one) => posix.normalize(one['troupe-source']))
    for (const entry of this.entries) this.#collect(entry, entry)
  }

  /** Also follows the helpers that a test imports, and the modules that it names for a node to load. */
  needsOnlyPublic(path: string, seen = new Set<string>()): boolean {
    if (seen.has(path) || !/\.tsx?$/.test(path) || !existsSync(join(this.#folder, path))) return true
    seen.add(path)
    const { imports, text } = this.#parse(path)
    const named = Array.from(text.matchAll(/(?<!from )'([\w./-]+\.ts)'/g), ([, name]) =>
      posix.join(path, '..', name!),
    )
    return (
      imports.every(({ target, isTypeOnly, node }) => {
        if (target === undefined || isTypeOnly) return true
        if (this.entries.includes(target) || target in harnessModules) return true
        if (!isImplementation(target)) return this.needsOnlyPublic(target, seen)
        const names = node['specifiers'] as any[] | undefined
        return names?.every(({ imported }) => this.exported.get(target)?.has(imported?.name)) === true
      }) && named.every((target) => isImplementation(target) || this.needsOnlyPublic(target, seen))
    )
  }

  /** @param only the names that `entry` takes from this module; undefined for all */
  #collect(entry: string, path: string, only?: readonly string[]): void {
    for (const { target, isTypeOnly, node } of this.#parse(path).imports) {
      if (target === undefined || isTypeOnly || !node.type.startsWith('Export') || node['exported']) continue
      const names = (node['specifiers'] as any[] | undefined)
        ?.filter(
          ({ local, exported }) => local.name === exported.name && (only?.includes(local.name) ?? true),
        )
        .map(({ local }) => local.name)
      const known = this.exported.get(target) ?? new Map<string, string>()
      for (const name of names ?? []) this.exported.set(target, known.set(name, entry))
      this.#collect(entry, target, names ?? only)
    }
  }

  #parse(path: string): SourceFile {
    if (!this.#files.has(path))
      this.#files.set(path, new SourceFile(path, readFileSync(join(this.#folder, path), 'utf8')))
    return this.#files.get(path)!
  }
}

function isImplementation(path: string): boolean {
  return implementation.some((part) => path === part || path.startsWith(`${part}/`))
}
