// Separates a durable actor's reply from its state, which later messages change and may never store.
import type { Cell } from '../cell/cell.ts'

/** Returns the reply itself if it cannot be serialized, which a caller in the same thread may still use. */
export function copyOfReply({ host, definition }: Cell, reply: unknown): unknown {
  const codec = host.durability?.codec
  if (!definition.isDurable || codec === undefined || typeof reply !== 'object') return reply
  try {
    const bytes = codec.encode({ replies: [['', reply]] }, 'copy a reply')
    return codec.decode(Uint8Array.from(bytes)).replies?.[0]?.[1]
  } catch {
    return reply
  }
}
