// The unseeded `Random` implementation. Its numbers come from the system's cryptographic source, because ids and
// `self.random` use them, and the outputs of `Math.random` reveal its later ones.
import { invariant } from '../../../runtime/base/invariant.ts'
import { setReferenceSource } from '../../../runtime/faults/bug-reports.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** One call of the system's source costs as much as hundreds of numbers. */
const pool = new Uint32Array(512)
let used = pool.length

/** There is no seed, so `fork` returns the same instance. */
export class SystemRandom implements Random {
  next(): number {
    if (used === pool.length) {
      crypto.getRandomValues(pool)
      used = 0
    }
    const [high, low] = [pool[used++] ?? 0, pool[used++] ?? 0]
    return ((high >>> 5) * 2 ** 26 + (low >>> 6)) / 2 ** 53
  }

  integer(limit: number): number {
    invariant(
      Number.isSafeInteger(limit) && limit >= 1,
      'The limit of a random integer must be 1 to 2^53 - 1',
    )
    // With 53 random bits, the bias is below limit / 2^53.
    return Math.floor(this.next() * limit)
  }

  secretBytes(count: number): Uint8Array {
    return crypto.getRandomValues(new Uint8Array(count))
  }

  fork(_label: string): Random {
    return this
  }
}

// Every real thread loads this module, and a fault is made without access to its thread's runtime.
setReferenceSource(() => new SystemRandom().integer(Number.MAX_SAFE_INTEGER).toString(36))
