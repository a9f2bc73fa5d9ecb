// Forces garbage collections in the calling thread.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

let collector: ((options: object) => void) | undefined

/** Blocks the thread until the collection has ended. */
export function collectGarbage(type: 'major' | 'minor'): void {
  if (collector === undefined) {
    // The collector is given to new contexts alone. The flag stays on, because another thread may be here too.
    setFlagsFromString('--expose-gc')
    collector = runInNewContext('gc') as (options: object) => void
  }
  collector({ type })
}

/**
 * Call this in a program that ends with `process.exit`, which waits for V8's compiler threads. If the heap is due for a
 * collection, they in turn wait for the main thread, forever. Collecting first gives them room to finish.
 */
export function preventExitDeadlock(): void {
  process.once('exit', () => collectGarbage('major'))
}
