// Lets a test see that visits have happened, and that they have left no claim.
import { onTestFinished, vi } from 'vitest'
import { Visit } from '../../../node/hosting/visits/visit.ts'
import { alwaysVisit, neverVisit } from '../../../node/hosting/visits/visit-policy.ts'

export const policies = { on: alwaysVisit, off: neverVisit }

/** @returns how many records the main thread has stored for visits since this call */
export function countVisits(): () => number {
  const stored = vi.spyOn(Visit.prototype, 'stored')
  onTestFinished(() => stored.mockRestore())
  return () => stored.mock.calls.length
}

/** @returns the actors that are claimed now. A second release of a claim fails the test. */
export function watchClaims(journal): () => string[] {
  const [claims, released] = [new Map<string, number>(), new Set<string>()]
  const [recover, release] = [journal.recover.bind(journal), journal.release.bind(journal)]
  const twice: string[] = []
  journal.recover = async (id, ...rest) => {
    const claim = await recover(id, ...rest)
    claims.set(id, claim.epoch)
    return claim
  }
  journal.release = (id, epoch) => {
    if (released.has(`${id} ${epoch}`)) twice.push(`${id} was released twice`)
    released.add(`${id} ${epoch}`)
    if (claims.get(id) === epoch) claims.delete(id)
    release(id, epoch)
  }
  return () => [...claims.keys(), ...twice]
}
