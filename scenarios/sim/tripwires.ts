// Blocks and reports calls to real time, randomness and I/O during a simulation.
import { syncBuiltinESMExports } from 'node:module'
import { Fault } from '../../runtime/fault.ts'
import { waysOut } from './way-out.ts'
import type { WayOut } from './way-out.ts'

/** Node.js internals and the test runner are exempt; they do not affect the simulation. */
const bystanders = /node:|node_modules\/(vitest|vite|@vitest|tinypool|birpc)\//

type Callable = (...args: unknown[]) => unknown

/** Concurrent simulations in one process share one set of patches. */
const holders = new Set<(what: string) => void>()
let takeDown: (() => void) | undefined
/** Prevents recursion: building a stack trace may read files. */
let isLooking = false

/**
 * Intercepts new calls only, not pending work, native code or saved function references. Load modules first.
 * @param tripped called for each blocked call
 * @returns a function that removes the guard
 */
export function putUpTripwires(tripped: (what: string) => void): () => void {
  takeDown ??= guard()
  holders.add(tripped)
  return () => {
    holders.delete(tripped)
    if (holders.size > 0) return
    takeDown?.()
    takeDown = undefined
  }
}

/** Rolls back the patches if installation fails partway. */
function guard(): () => void {
  using undo = new DisposableStack()
  // Named imports of Node.js built-ins need an explicit sync.
  undo.defer(syncBuiltinESMExports)
  for (const way of waysOut()) undo.defer(block(way))
  syncBuiltinESMExports()
  const whole = undo.move()
  return () => whole.dispose()
}

/** @returns a function that restores the original */
function block({ name, holder, member }: WayOut): () => void {
  const before = Object.getOwnPropertyDescriptor(holder, member)
  const original = Reflect.get(holder, member) as Callable
  // A proxy preserves the function's properties.
  const value = new Proxy(original, {
    apply(target, self, args) {
      stopUnlessBystander(name)
      return Reflect.apply(target, self, args)
    },
    construct(target, args, type) {
      // `new Date(value)` is deterministic.
      if (name !== 'Date' || args.length === 0) stopUnlessBystander(`new ${name}`)
      return Reflect.construct(target, args, type) as object
    },
  })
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

/** @throws {Fault} `simulation-left` */
function stopUnlessBystander(name: string): void {
  // A saved reference to the proxy must work after the guard is removed.
  if (isLooking || holders.size === 0) return
  const caller = callerNow()
  if (bystanders.test(caller)) return
  for (const tripped of holders) tripped(`${name} was called ${caller}`)
  throw leftFault(name, caller)
}

/** The first stack frame outside this file. */
function callerNow(): string {
  isLooking = true
  try {
    return new Error('here').stack?.split('\n')[4]?.trim() ?? 'by an unknown caller'
  } finally {
    isLooking = false
  }
}

function leftFault(name: string, caller: string): Fault {
  return new Fault(
    'simulation-left',
    `Cannot call ${name} in a simulation: it is nondeterministic, ${caller}`,
    {
      hint: 'Use `self.now()`, `self.random()` and `self.after()`, and replace external systems with stub actors.',
    },
  )
}
