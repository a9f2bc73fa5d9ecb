// Small values that a node keeps in its journal. Like a checkpoint, their streams are neither replicated nor read as events.
import { appendTo } from '../../../runtime/durable/stream-writes.ts'
import { checkpointPrefix } from '../checkpoint-prefix.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'

/** No projection can have such a name. */
function idOf(name: string): string {
  return `${checkpointPrefix}$${name}`
}

/** Undefined if none is stored. */
export async function readLocalNote({ journal, codec }: Durability, name: string): Promise<unknown> {
  const [record] = await journal.read(idOf(name), (await journal.head(idOf(name)))?.seq ?? 0, 1)
  return record && codec.decode(record.body).state?.data
}

export async function writeLocalNote(
  { journal, codec }: Durability,
  name: string,
  data: unknown,
  atMs: number,
): Promise<void> {
  const id = idOf(name)
  const { epoch, seq } = await journal.recover(id, undefined, () => {})
  try {
    const body = codec.encode({ state: { version: 1, data } }, `store "${id}"`)
    await appendTo(journal, {
      id,
      epoch,
      seq: seq + 1,
      keepFrom: seq + 1,
      kind: 'whole',
      atMs,
      body,
      tags: [],
    })
  } finally {
    journal.release(id, epoch)
  }
}
