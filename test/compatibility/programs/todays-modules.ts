// Finds where the exports of a release's internal module are today, so that the tests which import them can run.
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../../scripts/source-tree.ts'

/** The values that a module declares and exports. */
const exportsOf = (text: string) =>
  Array.from(
    text.matchAll(/^export (?:abstract |async )?(?:const|let|class|function\*?) (\w+)/gm),
    ([, name]) => name!,
  )

const renamedExports: Readonly<Record<string, string>> = { isTransientFault: 'isOutage' }

export class TodaysModules {
  readonly #exports = new Map<string, string[]>()
  readonly #moved = new Map<string, string>()

  constructor(commit: string) {
    for (const path of globSync('{actors,node,runtime,scenarios,supervisors,transports}/**/*.ts', {
      cwd: root,
    }))
      this.#exports.set(path, exportsOf(readFileSync(join(root, path), 'utf8')))
    const renames = execFileSync('git', ['diff', '-M', '-l0', '--name-status', '--diff-filter=R', commit], {
      cwd: root,
      encoding: 'utf8',
    })
    for (const [, from, to] of renames.split('\n').map((line) => line.split('\t')))
      this.#moved.set(from!, to!)
  }

  /**
   * Statements that export today's versions of what a module exported.
   * @param text the module in the release
   * @param isTaken whether the caller exports this name itself
   */
  statementsFor(path: string, text: string, isTaken: (name: string) => boolean): string[] {
    const from = (module: string) => `from ${JSON.stringify(join(root, module))}`
    const successor = this.#moved.get(path) ?? path
    const kept = this.#exports.get(successor)
    const statements = kept === undefined ? [] : [`export * ${from(successor)}`]
    if (kept !== undefined && /^export default /m.test(text))
      statements.push(`export { default } ${from(successor)}`)
    for (const name of new Set(exportsOf(text))) {
      if (isTaken(name) || kept?.includes(name)) continue
      const newName = renamedExports[name] ?? name
      const home = this.#nearestExport(newName, successor)
      // A name that is gone fails only the tests that use it, and not their whole file.
      statements.push(
        home === undefined
          ? `export const ${name} = undefined`
          : `export { ${newName} as ${name} } ${from(home)}`,
      )
    }
    return statements
  }

  #nearestExport(name: string, path: string): string | undefined {
    const sharedLength = (other: string) =>
      other.split('').findIndex((letter, index) => letter !== path[index])
    return [...this.#exports]
      .flatMap(([module, names]) => (names.includes(name) ? module : []))
      .toSorted((a, b) => sharedLength(b) - sharedLength(a))[0]
  }
}
