// A test thread that reports before and after an idle period.
import { letter } from './courier.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { ThreadInside } from '../../../../runtime/contracts/threads.ts'

export async function runThread({ wire }: ThreadInside, { clock }: { readonly clock: Clock }): Promise<void> {
  wire.write('messages', letter(1))
  clock.alarm(clock.now() + 40, () => wire.write('messages', letter(2)))
}
