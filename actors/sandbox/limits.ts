// Resource limits of a sandbox and their validation.
import { Fault } from 'troupe'

/** The most memory that a sandbox can be granted, in bytes. */
export const sandboxMemoryBytesMax: number = 512 * 1024 * 1024
/** The largest script or WebAssembly module, in bytes. */
export const sandboxCodeBytesMax: number = 8 * 1024 * 1024
/** The deepest nesting of a value that leaves a sandbox. */
export const sandboxValueDepthMax: number = 64

/** Limits apply to each call, except for `memoryBytes` and `hostCallsPerSecond`. */
export interface Limits {
  /** Deterministic units of work. Default 10 million in deterministic mode, otherwise unlimited. */
  readonly steps: number
  /** CPU time. Default 40; ignored in deterministic mode. */
  readonly timeMs: number
  /** Default 16 MiB. */
  readonly memoryBytes: number
  /** The result, memory, logs and host function arguments together. Default 1 MiB. */
  readonly outputBytes: number
  /** Default 1,000. */
  readonly hostCalls: number
  /** Across calls, with a burst of one second. Unlimited by default and in deterministic mode. */
  readonly hostCallsPerSecond: number
}

export function resolveLimits(given: Partial<Limits> = {}, isDeterministic = false): Limits {
  const limits = {
    steps: isDeterministic ? 10_000_000 : Infinity,
    timeMs: 40,
    memoryBytes: 16 * 1024 * 1024,
    outputBytes: 1024 * 1024,
    hostCalls: 1_000,
    hostCallsPerSecond: Infinity,
  }
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue
    const max = name === 'memoryBytes' ? sandboxMemoryBytesMax : Infinity
    if (!Object.hasOwn(limits, name) || typeof value !== 'number' || !(value >= 0 && value <= max)) {
      throw new Fault('sandbox-limit-invalid', `Cannot set the sandbox limit "${name}" to ${value}`, {
        hint: `Set one of ${Object.keys(limits).join(', ')} to a number from 0 to ${max}.`,
      })
    }
    limits[name as keyof Limits] = value
  }
  return isDeterministic ? { ...limits, timeMs: Infinity, hostCallsPerSecond: Infinity } : limits
}

export function checkCodeSize(bytes: number): void {
  if (bytes <= sandboxCodeBytesMax) return
  throw new Fault(
    'sandbox-code-invalid',
    `Cannot load ${bytes} bytes of code: the limit is ${sandboxCodeBytesMax}`,
    {
      hint: 'Make the code smaller, and pass data as arguments.',
    },
  )
}
