// Groups the modules that a process loads at its start into few chunks. Automatic splitting makes a chunk for each
// combination of entries and dynamic imports, which is over 150 files for `troupe serve`.
import { join } from 'node:path'
import type { ChunkingContext } from 'rolldown'

/** The modules at which each kind of process or thread starts. */
const starts: Readonly<Record<string, readonly string[]>> = {
  client: ['node/client/index.ts', 'node/client/react/index.ts'],
  cli: ['node/cli/main.ts'],
  library: ['index.ts'],
  worker: ['node/worker-thread.ts', 'node/hosting/worker-bootstrap.ts'],
  threads: ['node/hosting/system-threads.ts'],
  commands: ['node/commands/command-server.ts', 'node/commands/query-registry.ts'],
  identity: ['actors/identity/index.ts'],
  journal: ['node/journal/system-journal.ts'],
  service: ['node/service/service.ts', 'node/cli/serve.ts'],
}

/**
 * Names a module's chunk by the starts that reach it and the libraries that it reaches, through static imports. So no
 * import loads a library that it does not need, and chunks form no cycle. Null leaves a module to automatic splitting.
 */
export function startChunks(root: string): (id: string, context: ChunkingContext) => string | null {
  const closures = new Map<string, ReadonlySet<string>>()
  const names = new Map<string, string>()
  const closureOf = (id: string, context: ChunkingContext): ReadonlySet<string> => {
    const known = closures.get(id)
    if (known !== undefined) return known
    const ids = new Set([id])
    for (const one of ids) for (const next of context.getModuleInfo(one)?.importedIds ?? []) ids.add(next)
    closures.set(id, ids)
    return ids
  }
  return (id, context) => {
    const users = Object.entries(starts)
      .filter(([, files]) => files.some((file) => closureOf(join(root, file), context).has(id)))
      .map(([name]) => name)
    if (users.length === 0) return null
    const libraries = new Set([...closureOf(id, context)].flatMap((one) => libraryOf(one) ?? []))
    const key = [...users, ...[...libraries].toSorted()].join()
    if (!names.has(key)) names.set(key, `${users[0]}-${names.size}`)
    return names.get(key) ?? null
  }
}

/** The package of an external or bundled module. */
function libraryOf(id: string): string | undefined {
  return /(?:^|[\\/]node_modules[\\/])((?:@[\w-]+[\\/])?[\w.-]+)(?:$|[\\/])/.exec(id)?.[1]
}
