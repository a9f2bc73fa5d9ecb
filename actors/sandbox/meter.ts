// Accounts for the resources that a sandbox uses, and aborts a call that exceeds a limit.
import { Fault } from 'troupe'
import { resolveLimits, sandboxValueDepthMax } from './limits.ts'
import type { Limits } from './limits.ts'
import type { Capabilities, SandboxOptions, Usage } from './sandbox.ts'

/** Steps between checks of time and memory. */
const sliceSteps = 50_000
const hostCallSteps = 2_000

/** The instrumented instance that a call runs in. */
export interface Metered {
  readonly fuel: { value: number }
  memoryBytes(): number
}

export class Meter {
  readonly limits: Limits
  logs: string[] = []
  readonly #filename: string
  readonly #target: Metered
  #grantedSteps = 0
  #outputBytes = 0
  #hostCalls = 0
  #startedMs = 0
  #cpuDeadlineMs: number | undefined
  #rateTokens = Infinity
  #refilledMs = 0

  constructor(target: Metered, filename: string, options: SandboxOptions) {
    this.#target = target
    this.#filename = filename
    this.limits = resolveLimits(options.limits, options.deterministic)
  }

  /** Resets the counters for a new call. */
  start(): void {
    this.logs = []
    this.#outputBytes = 0
    this.#hostCalls = 0
    this.#startedMs = performance.now()
    this.#cpuDeadlineMs = undefined
    this.#grant(0)
  }

  /** Called by instrumented code when its fuel runs out. Short calls never get here, so they skip the CPU clock. */
  refuel(): void {
    const { steps } = this.check()
    const { user, system } = process.threadCpuUsage()
    const cpuMs = (user + system) / 1_000
    this.#cpuDeadlineMs ??= cpuMs + this.limits.timeMs
    if (cpuMs > this.#cpuDeadlineMs) {
      throw this.fault('sandbox-time-exceeded', `ran for more than ${this.limits.timeMs} ms`, {
        hint: 'Look for an endless loop, or do less work in one call.',
      })
    }
    this.#grant(steps)
  }

  /** Returns the usage so far, or throws if steps or memory are over their limits. */
  check(): Usage {
    const usage = this.#usage()
    if (usage.memoryBytes > this.limits.memoryBytes) throw this.outOfMemory()
    if (usage.steps > this.limits.steps) {
      throw this.fault('sandbox-steps-exceeded', `took more than ${this.limits.steps} steps`, {
        hint: 'Look for an endless loop, or do less work in one call.',
      })
    }
    return usage
  }

  countOutput(bytes: number): void {
    this.#outputBytes += bytes
    if (this.#outputBytes <= this.limits.outputBytes) return
    throw this.fault('sandbox-output-exceeded', `produced more than ${this.limits.outputBytes} bytes`, {
      hint: 'Return, store and log less data.',
    })
  }

  /** Parses JSON from the guest. The depth limit protects recursive serializers in the host. */
  parse(json: string): unknown {
    const value: unknown = JSON.parse(json)
    if (!isDeeperThan(value, sandboxValueDepthMax)) return value
    throw this.fault(
      'sandbox-output-exceeded',
      `produced a value nested over ${sandboxValueDepthMax} levels deep`,
      {
        hint: 'Flatten the value.',
      },
    )
  }

  /** Runs a host function and returns `{ value }` or `{ error }` as JSON. Only a fault's text reaches the guest. */
  callHost(capabilities: Capabilities | undefined, name: string, args: unknown): string {
    const granted =
      capabilities !== undefined && Object.hasOwn(capabilities, name) ? capabilities[name] : undefined
    if (granted === undefined) {
      throw this.fault('sandbox-capability-denied', `"${name}" is not granted here`, {
        hint: 'Call only granted capabilities, and call them from a function rather than from top-level code.',
      })
    }
    this.#countHostCall()
    try {
      const value = granted(...((Array.isArray(args) ? args : [args]) as never[]))
      if (!(value instanceof Promise)) return JSON.stringify({ value })
      value.catch(() => {})
    } catch (cause) {
      if (Fault.is(cause)) return JSON.stringify({ error: { code: cause.code, message: cause.message } })
      throw this.fault('sandbox-call-failed', `the capability "${name}" failed`, {
        hint: 'Check its arguments.',
        cause,
      })
    }
    throw this.fault('sandbox-call-failed', `the capability "${name}" returned a promise`, {
      hint: 'Make it synchronous: queue the work and do it after the call.',
    })
  }

  outOfMemory(): Fault {
    return this.fault(
      'sandbox-memory-exceeded',
      `needed more than ${this.limits.memoryBytes} bytes of memory`,
      {
        hint: 'Keep less data.',
      },
    )
  }

  missingFunction(name: string): Fault {
    return this.fault('sandbox-function-missing', `there is no function "${name}"`, {
      hint: 'Define or export the function.',
    })
  }

  /** Converts an exception that unwound the guest's stack. */
  aborted(error: unknown): Fault {
    if (Fault.is(error)) return error
    if (error instanceof RangeError && error.message.includes('call stack')) {
      return this.fault('sandbox-stack-exceeded', 'stack overflow', { hint: 'Look for endless recursion.' })
    }
    return this.fault('sandbox-call-failed', String(error), { hint: 'Fix the code.' })
  }

  fault(
    code: string,
    message: string,
    more: { hint: string; line?: number; column?: number; cause?: unknown },
  ): Fault {
    const { line, column, ...options } = more
    const place = line === undefined ? this.#filename : `${this.#filename}:${line}`
    const details = { usage: this.#usage(), ...(line === undefined ? {} : { line, column }), logs: this.logs }
    return new Fault(code, `${place}: ${message}`, { ...options, details })
  }

  #grant(usedSteps: number): void {
    const slice = Math.floor(Math.min(sliceSteps, this.limits.steps - usedSteps))
    this.#target.fuel.value = slice
    this.#grantedSteps = usedSteps + slice
  }

  #countHostCall(): void {
    const { hostCalls, hostCallsPerSecond } = this.limits
    const hint = 'Send fewer messages, or spread them over time.'
    if (this.#hostCalls >= hostCalls) {
      throw this.fault('sandbox-rate-exceeded', `made more than ${hostCalls} host calls`, { hint })
    }
    if (hostCallsPerSecond !== Infinity) {
      const nowMs = performance.now()
      const earned = ((nowMs - this.#refilledMs) / 1_000) * hostCallsPerSecond
      this.#rateTokens = Math.min(Math.ceil(hostCallsPerSecond), this.#rateTokens + earned)
      this.#refilledMs = nowMs
      if (this.#rateTokens < 1) {
        throw this.fault(
          'sandbox-rate-exceeded',
          `made more than ${hostCallsPerSecond} host calls a second`,
          { hint },
        )
      }
      this.#rateTokens -= 1
    }
    this.#hostCalls += 1
    this.#target.fuel.value -= hostCallSteps
    if (this.#target.fuel.value < 0) this.refuel()
  }

  #usage(): Usage {
    return {
      steps: this.#grantedSteps - this.#target.fuel.value,
      timeMs: performance.now() - this.#startedMs,
      memoryBytes: this.#target.memoryBytes(),
      outputBytes: this.#outputBytes,
      hostCalls: this.#hostCalls,
    }
  }
}

function isDeeperThan(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return depth === 0 || Object.values(value).some((child) => isDeeperThan(child, depth - 1))
}

/** Serializes a value that enters a sandbox. */
export function inputJson(value: unknown): string {
  try {
    return JSON.stringify(value)
  } catch (cause) {
    throw new Fault('sandbox-input-invalid', `Cannot pass the value to a sandbox: ${String(cause)}`, {
      hint: 'Pass JSON values: no cycles or big integers.',
    })
  }
}
