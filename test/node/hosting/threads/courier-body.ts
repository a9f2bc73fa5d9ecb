// Runs the frame forwarder as a thread body.
import { startCourier } from './courier.ts'
import type { ThreadInside } from '../../../../runtime/contracts/threads.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'

/** Its wires keep the thread alive. */
export async function runThread(inside: ThreadInside, { clock }: { readonly clock: Clock }): Promise<void> {
  startCourier(inside, (run) => clock.later(run))
}
