// Locates sibling programs and modules, in both the source tree and the build.
import { fileURLToPath } from 'node:url'

const isSource = import.meta.url.endsWith('.ts')

/** @param name without its extension */
export function programArgs(name: string): string[] {
  const program = fileURLToPath(siblingModuleUrl(name))
  return isSource ? ['--conditions=troupe-source', program] : [program]
}

/** The URL of a sibling module. @param name without its extension */
export function siblingModuleUrl(name: string): string {
  return new URL(`${name}${isSource ? '.ts' : '.js'}`, import.meta.url).href
}
