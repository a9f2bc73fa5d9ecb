#!/usr/bin/env node
// Entry point of the `troupe` command.
// Default import: on an old Node.js a missing named export would fail before the version check.
import module from 'node:module'
import type { OfflineGroup } from './node/cli/target.ts'

/** The groups of commands that need no node, loaded on demand. */
const groups: readonly OfflineGroup[] = [
  {
    name: 'journal',
    tells: 'covers offline journal maintenance',
    operands: 'FOLDER …',
    nodeOption: 'journal',
    load: async () => (await import('./node/commands/built-in/journal/journal-tasks.ts')).journalTasks,
  },
  {
    name: 'cluster',
    tells: 'covers creating and joining a cluster',
    operands: 'DIR …',
    nodeOption: 'cluster',
    nodeWords: ['finalize'],
    load: async () =>
      (await import('./node/commands/built-in/cluster/offline/cluster-tasks.ts')).clusterTasks,
  },
  {
    name: 'backup',
    tells: 'covers backing up a node or a cluster',
    load: async () => [(await import('./node/commands/built-in/backup/backup-tasks.ts')).backupTask],
  },
  {
    name: 'restore',
    tells: 'covers restoring a node from a backup',
    load: async () => [(await import('./node/commands/built-in/backup/backup-tasks.ts')).restoreTask],
  },
  {
    name: 'store',
    tells: 'covers migrating to PostgreSQL',
    load: async () => (await import('./node/commands/built-in/store/store-tasks.ts')).storeTasks,
  },
  {
    name: 'scenario',
    tells: 'covers running scenarios on a cluster',
    load: async () => (await import('./scenarios/stage/scenario-tasks.ts')).scenarioTasks,
  },
  {
    name: 'chaos',
    tells: 'covers fault injection and its checks',
    load: async () => (await import('./scenarios/chaos/chaos-tasks.ts')).chaosTasks,
  },
  {
    name: 'demo',
    tells: 'covers trying the bundled systems',
    yieldsToApps: true,
    load: async () => [(await import('./scenarios/demo/demo-task.ts')).demoTask],
  },
]

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)

if ('bun' in process.versions || 'deno' in process.versions) {
  process.stderr.write(
    'The troupe command needs Node.js; Bun and Deno can only connect to a service, with "troupe/client".\n',
  )
  process.exitCode = 2
} else if (major < 24 || (major === 24 && minor < 7)) {
  process.stderr.write(
    `Cannot run on Node.js ${process.versions.node}: Troupe needs 24.7 or newer.\n→ Install it from nodejs.org, or run "npx -p node@24 troupe".\n`,
  )
  process.exitCode = 2
} else {
  if (process.argv[2] === 'serve')
    (await import('./node/platform/memory/memory-defaults.ts')).restartWithMemoryDefaults()
  // Cache compiled modules to speed up the next start.
  module.enableCompileCache()
  const { hideSqliteWarning } = await import('./node/platform/sqlite-warning.ts')
  hideSqliteWarning()
  const { runCommandLine } = await import('./node/cli/main.ts')
  await runCommandLine(process.argv.slice(2), groups)
}
