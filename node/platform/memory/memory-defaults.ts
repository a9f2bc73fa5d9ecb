// The memory settings of `troupe serve` that only take effect when a process starts. A user's own settings win.
// The entry point loads this before anything else, so it imports nothing.

type Environment = Readonly<Record<string, string | undefined>>

/** Each arena keeps its own free memory, and glibc allows eight for each core. */
const mallocDefaults = { MALLOC_ARENA_MAX: '2', MALLOC_MMAP_THRESHOLD_: '262144' }
const semiSpaceFlag = '--max-semi-space-size=4'

/** What a serving process with these settings should get in addition. */
export function missingMemorySettings(
  env: Environment,
  execArgv: readonly string[],
): { readonly env: Record<string, string>; readonly flags: readonly string[] } {
  const given = [env['NODE_OPTIONS'], ...execArgv].join(' ')
  const isTuned = env['GLIBC_TUNABLES']?.includes('glibc.malloc.') === true
  const usesGlibc = process.platform === 'linux' && !isTuned
  return {
    env: Object.fromEntries(Object.entries(mallocDefaults).filter(([name]) => usesGlibc && !(name in env))),
    flags: /semi[-_]space[-_]size/.test(given) ? [] : [semiSpaceFlag],
  }
}

/**
 * Replaces this process with one that has the settings, which keeps its id, its standard streams and its signals.
 * Returns if nothing is missing, or if the process would lose something: a channel to its parent, a debugger, or
 * an inherited file that its settings name.
 */
export function restartWithMemoryDefaults(): void {
  const { env, execArgv, execPath, argv, argv0 } = process
  const missing = missingMemorySettings(env, execArgv)
  if (missing.flags.length + Object.keys(missing.env).length === 0) return
  const isRestricted = /--inspect|--permission/.test([env['NODE_OPTIONS'], ...execArgv].join(' '))
  const namesDescriptor = /\/(dev|proc\/self)\/fd\//.test([...argv, ...Object.values(env)].join(' '))
  if (process.platform === 'win32' || namesDescriptor || process.send !== undefined || isRestricted) return
  process.execve?.(execPath, [argv0, ...missing.flags, ...execArgv, ...argv.slice(1)], {
    ...env,
    ...missing.env,
  })
}
