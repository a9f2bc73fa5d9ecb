// Intercepts calls to real time, randomness and I/O during a simulation, and substitutes or refuses them.
import { syncBuiltinESMExports } from 'node:module'
import { Fault } from '../../runtime/faults/fault.ts'
import { nondeterministicApis } from './nondeterministic-apis.ts'
import type { NondeterministicApi } from './nondeterministic-apis.ts'

/** Node.js internals and the test runner are exempt; they do not affect the simulation. */
const exemptCallers = /node:|node_modules\/(vitest|vite|@vitest|tinypool|birpc)\//

/** Reading the stack is most of the cost of a guarded call, and grows with the number of frames. */
const nearestFrames = 3
const allFrames = 100

export type Callable = (...args: unknown[]) => unknown

/** Functions by the name of the API that they replace. That of `new Date` returns the constructor's argument. */
export type SubstituteTable = Readonly<Record<string, (...args: never[]) => unknown>>

export interface GuardedCall {
  readonly name: string
  readonly args: readonly unknown[]
  /** The stack, beginning with the caller. */
  readonly frames: readonly string[]
}

export type Ruling =
  | { readonly kind: 'allow' }
  | { readonly kind: 'substitute'; readonly run: SubstituteTable[string] }
  /** The call throws. Unless it `mayBeCaught`, it also fails the run. */
  | { readonly kind: 'refuse'; readonly advice?: string; readonly mayBeCaught?: boolean }

export interface Substitutes {
  /** Whether the running code belongs to the simulated app. */
  readonly isAppRunning: boolean
  /** Applies the patches that the substitutes need beside the guard's. */
  install(undo: DisposableStack): void
  /** Whether an API is allowed for every caller, which saves reading the stack. */
  ignores?(name: string): boolean
  /** Whether the deeper frames cannot change the ruling on the current call. */
  needsOnlyCaller(caller: string): boolean
  rule(call: GuardedCall): Ruling
}

/** Concurrent simulations in one process share one set of patches. */
const listeners = new Set<(what: string) => void>()
let takeDown: (() => void) | undefined
let substitutes: Substitutes | undefined
/** Prevents recursion: building a stack trace may read files. */
let isReadingStack = false

/**
 * Intercepts new calls only, not pending work, native code or saved function references. Load modules first.
 * @param tripped called for each blocked call
 * @param supplied without it, every call is blocked. Only one simulation at a time may supply substitutes.
 * @returns a function that removes the guard
 */
export function installDeterminismGuard(tripped: (what: string) => void, supplied?: Substitutes): () => void {
  takeDown ??= guard()
  listeners.add(tripped)
  const undo = new DisposableStack()
  if (supplied !== undefined) {
    substitutes = supplied
    undo.defer(() => void (substitutes = undefined))
    undo.defer(syncBuiltinESMExports)
    supplied.install(undo)
    syncBuiltinESMExports()
  }
  return () => {
    undo.dispose()
    listeners.delete(tripped)
    if (listeners.size > 0) return
    takeDown?.()
    takeDown = undefined
  }
}

/** Rolls back the patches if installation fails partway. */
function guard(): () => void {
  using undo = new DisposableStack()
  // Named imports of Node.js built-ins need an explicit sync.
  undo.defer(syncBuiltinESMExports)
  for (const api of nondeterministicApis()) undo.defer(block(api))
  syncBuiltinESMExports()
  const whole = undo.move()
  return () => whole.dispose()
}

/** @returns a function that restores the original */
function block({ name, holder, member }: NondeterministicApi): () => void {
  const original = Reflect.get(holder, member) as Callable
  // A proxy preserves the function's properties.
  const value = new Proxy(original, {
    apply(target, self, args) {
      return Reflect.apply(substituteFor(name, args) ?? target, self, args)
    },
    construct(target, args, type) {
      // `new Date(value)` is deterministic.
      const argument = name === 'Date' && args.length > 0 ? undefined : substituteFor(`new ${name}`, args)
      return Reflect.construct(target, argument === undefined ? args : [argument()], type) as object
    },
  })
  return replaceMember(holder, member, value)
}

/** @returns a function that restores the original */
export function replaceMember(holder: object, member: string, value: unknown): () => void {
  const before = Object.getOwnPropertyDescriptor(holder, member)
  Object.defineProperty(holder, member, {
    configurable: true,
    enumerable: before?.enumerable ?? false,
    writable: true,
    value,
  })
  return () => {
    if (before === undefined) Reflect.deleteProperty(holder, member)
    else Object.defineProperty(holder, member, before)
  }
}

/** Undefined if the real function is to run. @throws {Fault} `simulation-left` */
function substituteFor(name: string, args: readonly unknown[]): Callable | undefined {
  // A saved reference to the proxy must work after the guard is removed.
  if (isReadingStack || listeners.size === 0 || substitutes?.ignores?.(name) === true) return undefined
  let frames = callersNow(nearestFrames)
  if (isExempt(name, frames)) return undefined
  if (substitutes?.needsOnlyCaller(frames[0] ?? '') !== true) frames = callersNow(allFrames)
  if (isExempt(name, frames)) return undefined
  const ruling = substitutes?.rule({ name, args, frames }) ?? { kind: 'refuse' }
  if (ruling.kind === 'allow') return undefined
  if (ruling.kind === 'substitute') return ruling.run as Callable
  const caller = describeCallSite(callersNow(allFrames))
  const { advice, mayBeCaught = false } = ruling
  const report = `${name} was called ${caller}${advice === undefined ? '' : `. ${advice}`}`
  if (!mayBeCaught) for (const tripped of listeners) tripped(report)
  throw leftFault(name, caller, advice)
}

/** For a call in a library, it adds the line of the app that led there. */
function describeCallSite(frames: readonly string[]): string {
  const [caller = 'by an unknown caller'] = frames
  const own = frames.find((frame) => /:\d+/.test(frame) && !/node_modules|node:/.test(frame))
  return own === undefined || own === caller ? caller : `${caller}, reached ${own}`
}

function isExempt(name: string, [caller = '', ...below]: readonly string[]): boolean {
  // Every TCP connection passes here, also one that Node.js opens for an app that has saved `net.connect`.
  if (name === 'Socket.connect' && substitutes?.isAppRunning === true) return false
  // A simulation sets no real timer, so one that fires belongs to something else in this process.
  return (
    exemptCallers.test(caller) ||
    below.some((frame) => frame.includes('node:internal/timers') && /Timeout|Timers/.test(frame))
  )
}

/** The stack frames outside this file. */
function callersNow(count: number): string[] {
  const { stackTraceLimit } = Error
  isReadingStack = true
  Error.stackTraceLimit = count
  try {
    const trace = { stack: '' }
    Error.captureStackTrace(trace, substituteFor)
    // The first two lines are the heading and the proxy's trap.
    const frames = trace.stack.split('\n').slice(2)
    // `getRandomValues` of `node:crypto` cannot be patched, but it forwards to the global one.
    return frames.map((frame) => frame.trim()).filter((frame) => !frame.includes('(node:crypto:'))
  } finally {
    Error.stackTraceLimit = stackTraceLimit
    isReadingStack = false
  }
}

function leftFault(name: string, caller: string, advice: string | undefined): Fault {
  return new Fault(
    'simulation-left',
    `Cannot call ${name} in a simulation: it is nondeterministic, ${caller}`,
    {
      hint:
        advice ??
        'Use `self.now()`, `self.random()` and `self.after()`, and replace external systems with stub actors.',
    },
  )
}
