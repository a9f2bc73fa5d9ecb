// The versions of the connectors' libraries. The package accepts any version of them, so that an application's own
// choice never blocks an install. A version is checked only when a connector loads its library.
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Fault } from 'troupe'

interface Versions {
  /** The version of `devDependencies`, and the later ones of its major version. */
  readonly tested: string
  /** Earlier major versions lack a feature that the connector calls. */
  readonly needs?: { readonly major: number; readonly feature: string }
}

export type Library =
  | '@clickhouse/client'
  | '@duckdb/node-api'
  | '@redis/client'
  | 'kafkajs'
  | 'lz4-napi'
  | 'mqtt'
  | 'mysql2'
  | 'pg-copy-streams'
  | 'pyodide'
  | 'read-excel-file'
  | 'snappy'
  | 'write-excel-file'

export const libraryVersions: Readonly<Record<Library, Versions>> = {
  '@clickhouse/client': { tested: '^1.25.0' },
  '@duckdb/node-api': { tested: '^2.0.0-r.1', needs: { major: 2, feature: 'closeSync of a pending query' } },
  '@redis/client': { tested: '^6.4.0', needs: { major: 5, feature: 'destroy' } },
  kafkajs: { tested: '^2.2.4' },
  'lz4-napi': { tested: '^2.10.0' },
  mqtt: { tested: '^5.17.0', needs: { major: 5, feature: 'publishAsync and subscribeAsync' } },
  mysql2: { tested: '^3.27.0' },
  'pg-copy-streams': { tested: '^7.0.0' },
  pyodide: { tested: '^314.0.8' },
  'read-excel-file': { tested: '^9.3.17', needs: { major: 8, feature: 'a function that reads all sheets' } },
  snappy: { tested: '^7.4.4' },
  'write-excel-file': { tested: '^4.1.1', needs: { major: 4, feature: 'toFile' } },
}

export function installCommand(name: Library): string {
  const { tested } = libraryVersions[name]
  // A range matches no prerelease, and every version of DuckDB's package is one.
  return `npm install ${name}@${tested.includes('-') ? 'latest' : tested.replace(/^\^(\d+).*/, '$1')}`
}

/** Looks for the folder, because a package need not export its manifest. Undefined in a bundle, too. */
export function installedVersion(name: Library): string | undefined {
  const folders = createRequire(import.meta.url).resolve.paths(name) ?? []
  const file = folders.map((folder) => join(folder, name, 'package.json')).find((path) => existsSync(path))
  return file && (JSON.parse(readFileSync(file, 'utf8')) as { version?: string }).version
}

function isTested(version: string, tested: string): boolean {
  const lowest = tested.slice(1)
  const isSameMajor = Number.parseInt(version, 10) === Number.parseInt(lowest, 10)
  return isSameMajor && version.localeCompare(lowest, 'en', { numeric: true }) >= 0
}

/** Returns a warning for an untested version. @throws {Fault} `library-missing` if the version cannot work */
export function checkVersion(name: Library, version: string | undefined): string | undefined {
  const { tested, needs } = libraryVersions[name]
  if (version === undefined || isTested(version, tested)) return undefined
  if (needs !== undefined && Number.parseInt(version, 10) < needs.major) {
    throw new Fault(
      'library-missing',
      `This pipeline needs ${name} ${needs.major} or newer: version ${version} lacks ${needs.feature}`,
      { hint: `Run: ${installCommand(name)}` },
    )
  }
  return `Troupe's pipelines are tested with ${name} ${tested}, not with ${version}. If one fails, run: ${installCommand(name)}`
}
