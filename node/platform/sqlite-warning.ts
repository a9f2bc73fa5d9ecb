// Node.js 24.7 warns that SQLite is experimental in each thread that loads it. Troupe's own commands hide that warning.
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

/** Holds a script that loads SQLite without the warning. Node.js warns only at the first load. */
const key = 'troupe.thread-prelude'
const loadQuietly = `{
  const { emitWarning } = process
  process.emitWarning = () => {}
  process.getBuiltinModule('node:sqlite')
  process.emitWarning = emitWarning
}`

/** Applies to this thread and to those that Troupe starts. A user's process never calls it. */
export function hideSqliteWarning(): void {
  if (!process.versions.node.startsWith('24.')) return
  setEnvironmentData(key, loadQuietly)
  process.getBuiltinModule('node:vm').runInThisContext(loadQuietly)
}

/** The URL with which to start a worker on a module. */
export function workerUrl(entry: URL): URL {
  // A worker inherits `--input-type`, which Node.js refuses for an entry file but not for an import.
  const prelude = getEnvironmentData(key) as string | undefined
  const target = JSON.stringify(entry.href)
  const source = prelude === undefined ? `import ${target}` : `${prelude}; await import(${target})`
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`)
}
