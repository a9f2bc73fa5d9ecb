// Reads the package version.
import { readFileSync } from 'node:fs'

/** Read at the start, because an upgrade replaces the files of a running node. */
const version = versionIn('../../') ?? versionIn('../../../') ?? 'unknown'

export function packageVersion(): string {
  return version
}

/** package.json is two folders up from the sources and three from the build. */
function versionIn(folder: string): string | undefined {
  try {
    const text = readFileSync(new URL(`${folder}package.json`, import.meta.url), 'utf8')
    const manifest = JSON.parse(text) as { name?: string; version?: string }
    return manifest.name === 'troupe' ? manifest.version : undefined
  } catch {
    return undefined
  }
}
