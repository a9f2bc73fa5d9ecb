// The unseeded `Random` implementation. Its numbers are suitable for jitter and selection, not for secrets.
import { invariant } from '../../../runtime/invariant.ts'
import { setReferenceSource } from '../../../runtime/faults/bug-reports.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** There is no seed, so `fork` returns the same instance. */
export class SystemRandom implements Random {
  next(): number {
    return Math.random()
  }

  integer(limit: number): number {
    invariant(
      Number.isSafeInteger(limit) && limit >= 1,
      'The limit of a random integer must be 1 to 2^53 - 1',
    )
    // With 53 random bits, the bias is below limit / 2^53.
    return Math.floor(Math.random() * limit)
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
