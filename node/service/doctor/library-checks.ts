// Reports the optional libraries that are not installed, before a feature fails for the lack of one.
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { problem } from './finding.ts'
import type { Finding } from './finding.ts'

interface Manifest {
  readonly optionalDependencies?: Readonly<Record<string, string>>
  /** Each accepts any version, so that an unused library never blocks an install. */
  readonly peerDependencies?: Readonly<Record<string, string>>
  /** The tested versions. */
  readonly devDependencies?: Readonly<Record<string, string>>
}

/** The first match wins. */
const purposes: readonly (readonly [RegExp, string])[] = [
  [/clickhouse/, 'ClickHouse'],
  [/duckdb/, 'DuckDB and Parquet'],
  [/huggingface/, 'local models'],
  [/modelcontextprotocol/, "agents' MCP tools"],
  [/redis/, 'Redis'],
  [/^(kafkajs|lz4|snappy)/, 'Kafka'],
  [/^mqtt/, 'MQTT'],
  [/^pg-copy/, 'bulk loads into PostgreSQL'],
  [/^pg-logical/, 'change capture from PostgreSQL'],
  [/^pyodide/, 'Python'],
  [/excel/, 'Excel files'],
  [/sqlite3.*ciphers/, 'encrypted SQLite'],
  [/^react/, 'troupe/react'],
]

export function libraryChecks(
  manifest: Manifest = ownManifest(),
  isInstalled: (name: string) => boolean = isResolvable,
): Finding[] {
  const missing = (ranges: Manifest['peerDependencies'] = {}): [string, string][] =>
    Object.entries(ranges).filter(([name]) => !isInstalled(name))
  const findings: Finding[] = []
  const omitted = missing(manifest.optionalDependencies).map(([name]) => name)
  if (omitted.length > 0)
    findings.push({
      check: 'libraries',
      level: 'warning',
      message: `missing from the default install, so some built-in features will fail: ${omitted.join(', ')}`,
      hint: 'Run "npm install --include=optional".',
    })
  const byPurpose = Map.groupBy(
    missing(manifest.peerDependencies),
    ([name]) => purposes.find(([pattern]) => pattern.test(name))?.[1] ?? name,
  )
  for (const [purpose, libraries] of byPurpose) {
    const specifiers = libraries
      .map(([name, range]) => `"${name}@${manifest.devDependencies?.[name] ?? range}"`)
      .join(' ')
    findings.push({
      check: 'libraries',
      level: 'ok',
      message: `not installed, needed only for ${purpose}: npm install ${specifiers}`,
    })
  }
  return findings.length > 0
    ? findings
    : [{ check: 'libraries', level: 'ok', message: 'all optional libraries are installed' }]
}

/** An installed DuckDB can still fail to start, as when its binary is for another platform. */
export async function sqlEngineChecks(): Promise<Finding[]> {
  if (!isResolvable('@duckdb/node-api')) return []
  const { probeSqlEngine } = await import('../../features/sql/engine/engine-probe.ts')
  try {
    return [{ check: 'sql', level: 'ok', message: `DuckDB ${await probeSqlEngine()} runs statements` }]
  } catch (error) {
    if (!Fault.is(error)) throw error
    return [problem('sql', error.message, error.hint ?? '')]
  }
}

function ownManifest(): Manifest {
  const path = import.meta.url.endsWith('.ts') ? '../../../package.json' : '../../../../package.json'
  return JSON.parse(readFileSync(new URL(path, import.meta.url), 'utf8')) as Manifest
}

/** Looks for the folder, because a package need not export its root or its manifest. */
export function isResolvable(name: string): boolean {
  const folders = createRequire(import.meta.url).resolve.paths(name) ?? []
  return folders.some((folder) => existsSync(join(folder, name, 'package.json')))
}
