// The memory settings of `troupe serve` that only take effect when a process starts. A user's own settings win.
// The entry point loads this before anything else, so it imports nothing.

type Environment = Readonly<Record<string, string | undefined>>

/** Each arena keeps its own free memory, and glibc allows eight for each core. */
const mallocDefaults = { MALLOC_ARENA_MAX: '2', MALLOC_MMAP_THRESHOLD_: '262144' }
const semiSpaceFlag = '--max-semi-space-size=4'
/**
 * Says that a process was started with the defaults, and holds the user's own `NODE_OPTIONS` as JSON. The settings
 * cannot show that themselves: glibc removes its variables from a program that has a file capability.
 */
const marker = 'TROUPE_OWN_NODE_OPTIONS'

/**
 * The variables that a serving process with these settings should get in addition. V8's flag goes into `NODE_OPTIONS`
 * and not on the command line, because a `Worker` that is given `process.execArgv` refuses it.
 */
export function missingMemorySettings(
  env: Environment,
  execArgv: readonly string[],
): Environment | undefined {
  const own = env['NODE_OPTIONS']
  const isTuned = env['GLIBC_TUNABLES']?.includes('glibc.malloc.') === true
  const usesGlibc = process.platform === 'linux' && !isTuned
  const missing = Object.entries(mallocDefaults).filter(([name]) => usesGlibc && !(name in env))
  if (!/semi[-_]space[-_]size/.test([own, ...execArgv].join(' ')))
    missing.push(['NODE_OPTIONS', `${own ?? ''} ${semiSpaceFlag}`])
  if (missing.length === 0) return undefined
  return { ...Object.fromEntries(missing), [marker]: JSON.stringify(own ?? null) }
}

/**
 * Replaces this process once with one that has the settings, which keeps its id, its standard streams and its signals.
 * Returns if nothing is missing, or if the process would lose something: a channel to its parent, a debugger, or
 * an inherited file that its settings name.
 */
export function restartWithMemoryDefaults(): void {
  const { env, execArgv, execPath, argv, argv0 } = process
  if (marker in env) return restoreNodeOptions()
  const missing = missingMemorySettings(env, execArgv)
  const isRestricted = /--inspect|--permission/.test([env['NODE_OPTIONS'], ...execArgv].join(' '))
  const namesDescriptor = /\/(dev|proc\/self)\/fd\//.test([...argv, ...Object.values(env)].join(' '))
  const isBound =
    process.platform === 'win32' || namesDescriptor || process.send !== undefined || isRestricted
  if (missing === undefined || isBound) return
  process.execve?.(execPath, [argv0, ...execArgv, ...argv.slice(1)], { ...env, ...missing })
}

/** So that the threads and programs that an app starts see the user's own options. */
function restoreNodeOptions(): void {
  const { env } = process
  const own = JSON.parse(env[marker] ?? 'null') as string | null
  Reflect.deleteProperty(env, marker)
  if (own === null) delete env['NODE_OPTIONS']
  else env['NODE_OPTIONS'] = own
}
