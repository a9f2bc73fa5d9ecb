// A test thread that allocates more garbage than its heap limit, then reports completion.
import { letter } from './courier.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { ThreadInside } from '../../../../runtime/contracts/threads.ts'

export async function runThread({ wire }: ThreadInside, { clock }: { readonly clock: Clock }): Promise<void> {
  for (let round = 0; round < 60; round++) {
    // Retain objects long enough to be promoted to old space.
    const kept: object[] = []
    for (let index = 0; index < 200_000; index++) kept.push({ index, round })
    await new Promise<void>((resolve) => clock.later(resolve))
  }
  wire.write('messages', letter(1))
}
