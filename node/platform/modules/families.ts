// Finds the built-in actor families, which are the folders of `actors/`.
import { existsSync, readdirSync } from 'node:fs'

const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
const root = new URL('../../../actors/', import.meta.url)

/** The URL of a family's module, if it has one. */
export function familyModule(name: string, module: 'index' | 'cli' = 'index'): string | undefined {
  if (!/^[a-z][a-z\d-]*$/.test(name)) return undefined
  const url = new URL(`${name}/${module}.${extension}`, root)
  return existsSync(url) ? url.href : undefined
}

export function familyNames(): string[] {
  const names = existsSync(root) ? readdirSync(root) : []
  return names.filter((name) => familyModule(name) !== undefined).toSorted()
}
