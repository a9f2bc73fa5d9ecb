// Finds which names of a release's source are public.
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { SourceFile } from '../../../scripts/source-tree.ts'

/** The other scenarios are examples on the public API. */
export const implementation =
  'index.ts troupe.ts actors node runtime supervisors transports scenarios/chaos scenarios/sim scenarios/stage scenarios/testing'.split(
    ' ',
  )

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
