// Faulty worker: reports ready, then loops forever.
import { letter } from '../courier.ts'
import type { ThreadInside } from '../../../../../runtime/contracts/threads.ts'

export async function runThread(inside: ThreadInside): Promise<void> {
  inside.wire.write('messages', letter(1))
  for (;;);
}
