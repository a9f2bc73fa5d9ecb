// Lists the files and folders of a service that no visitor may get: its data, its keys and its configuration.
import { existsSync, realpathSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { isRecord } from '../../runtime/base/predicates.ts'
import type { ServiceOptions } from './service-options.ts'

/** The settings, of Troupe or of an app, that name a file with a secret. */
const secretSetting = /^tlsKey$|(key|keys|passphrase|password|secret|token|credentials)File$/i
/** A project has these even if this process was started with others. */
const conventional = ['troupe-data', 'troupe.yaml']
const configurationFiles = new Set<string>()

/** Call it for each file of settings or variables that this process reads. */
export function noteConfigurationFile(file: string): void {
  configurationFiles.add(file)
}

export function privatePathsOf(options: ServiceOptions): string[] {
  const { data, journal, cluster, store, backup, http, config } = options
  const folders = [data, journal, cluster?.folder, backup?.to].filter((path) => path !== undefined)
  const paths = [
    ...folders,
    ...[cluster, store, backup, http, config].flatMap(secretFilesIn),
    ...configurationFiles,
    ...nodeVariableFiles(),
    ...conventional,
  ]
  // A link may be pointed elsewhere while the service still uses what it has read.
  return [...paths, ...paths.filter((path) => existsSync(path)).map((path) => realpathSync(path))]
}

/** Those that Node.js itself has read. */
function nodeVariableFiles(): string[] {
  const file = { type: 'string', multiple: true } as const
  const options = { 'env-file': file, 'env-file-if-exists': file }
  const { values } = parseArgs({ args: process.execArgv, options, strict: false })
  return Object.keys(options).flatMap((name) => [values[name] ?? []].flat().map(String))
}

function secretFilesIn(settings: unknown): string[] {
  if (Array.isArray(settings)) return settings.flatMap(secretFilesIn)
  if (!isRecord(settings) || Object.getPrototypeOf(settings) !== Object.prototype) return []
  return Object.entries(settings).flatMap(([key, value]) =>
    typeof value === 'string' ? (secretSetting.test(key) ? [value] : []) : secretFilesIn(value),
  )
}
