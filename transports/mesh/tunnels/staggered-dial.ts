// Dials a node's direct addresses and each of its proxies in parallel, with staggered starts as in RFC 8305.
//
// A NAT drops packets silently, and so does a cut link to a proxy. In sequence, their timeouts would add up to more
// than the time after which a node behind a broken link is removed.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type {
  DialTarget,
  PeerId,
  PeerStream,
  Purpose,
  Transport,
} from '../../../runtime/contracts/transport.ts'

/** How long an attempt runs before the one through the next proxy starts. */
const staggerMs = 300
/** One attempt for the direct addresses, and one for each proxy that a node can configure. */
const attemptsMax = 9
/** Timeout of one attempt. A proxy that failed at once is not tried again until all attempts have ended. */
const attemptMs = 5_000

export interface StaggeredDialDeps {
  readonly clock: Clock
  readonly transport: Pick<Transport, 'dial'>
}

/** The proxy in a circuit address; undefined for a direct address. */
export function proxyOf(address: string): PeerId | undefined {
  const at = address.indexOf('/p2p-circuit')
  return at < 0 ? undefined : address.slice(0, at).split('/').at(-1)
}

/**
 * Resolves with the first stream that opens, and cancels the other attempts.
 * @throws {Fault} `peer-refused` if any attempt was refused, or else the fault of the direct addresses
 */
export function dialStaggered(
  { clock, transport }: StaggeredDialDeps,
  target: DialTarget,
  purpose: Purpose,
  signal: CancelSignal,
): Promise<PeerStream> {
  const groups = [...Map.groupBy(target.addresses, proxyOf)]
    .toSorted(([one], [other]) => Number(one !== undefined) - Number(other !== undefined))
    .slice(0, attemptsMax)
    .map(([, addresses]) => addresses)
  if (groups.length <= 1 || signal.aborted) return transport.dial(target, purpose, signal)
  const result = Promise.withResolvers<PeerStream>()
  const running = new Set<AbortController>()
  const errors: unknown[] = []
  let next = 0
  let isOpen = false
  let stagger: Alarm | undefined

  const cancel = (): void => {
    next = groups.length
    stagger?.cancel()
    signal.removeEventListener('abort', cancel)
    for (const controller of running) controller.abort()
  }
  const startNext = async (): Promise<void> => {
    const index = next++
    const addresses = groups[index]
    if (addresses === undefined) return
    stagger?.cancel()
    stagger = clock.alarm(clock.now() + staggerMs, () => void startNext())
    const controller = new AbortController()
    const timeout = clock.alarm(clock.now() + attemptMs, () => controller.abort())
    running.add(controller)
    try {
      const stream = await transport.dial({ ...target, addresses }, purpose, controller.signal)
      if (isOpen) return stream.abort(new Error('another address was faster'))
      isOpen = true
      running.delete(controller)
      cancel()
      result.resolve(stream)
    } catch (error) {
      errors[index] = error
      running.delete(controller)
      void startNext()
      if (running.size > 0) return
      cancel()
      result.reject(errors.find((one) => Fault.is(one) && one.code === 'peer-refused') ?? errors[0])
    } finally {
      timeout.cancel()
    }
  }
  signal.addEventListener('abort', cancel, { once: true })
  void startNext()
  return result.promise
}
