// Fills a stopped node's journal with copies of one real customer's record, which is far cheaper than asking each.
import { BodyCodec } from '../../node/journal/commit-codec.ts'
import { openSystemJournal } from '../../node/journal/system-journal.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { appendTo } from '../../runtime/durable/stream-writes.ts'

const writtenAtOnce = 2_000
export const templatePath = 'customer/template'

/** Keys are spread like random ids, so that neighbours in time are not neighbours in an index. */
export function keyOf(number: number): string {
  return (Math.imul(number + 1, 2_654_435_761) >>> 0).toString(16).padStart(8, '0')
}

export function stateOf(number: number): Record<string, unknown> {
  const plan = ['free', 'team', 'pro'][number % 3]
  return {
    email: `${keyOf(number)}@example.com`,
    name: `Customer ${number}`,
    plan,
    balance: 0,
    city: `City ${number % 500}`,
  }
}

export async function cloneCustomers(folder: string, name: string, count: number): Promise<void> {
  const codec = new BodyCodec(() => {
    throw new Error('A customer has no refs')
  })
  await using cleanup = new AsyncDisposableStack()
  const journal = cleanup.adopt(await openSystemJournal(folder, { name, clock: new SystemClock() }), (open) =>
    open.close(),
  )
  const { seq = 0, wakeMs } = (await journal.head(templatePath)) ?? {}
  const [template] = await journal.read(templatePath, seq, 1)
  if (template?.kind !== 'whole') throw new Error(`"${templatePath}" has no whole record`)
  const commit = codec.decode(template.body)
  const write = async (number: number): Promise<void> => {
    const id = `customer/${keyOf(number)}`
    const { epoch } = await journal.recover(id, undefined, () => {})
    const body = codec.encode({ ...commit, state: { version: 1, data: stateOf(number) } }, id)
    await appendTo(journal, {
      id,
      epoch,
      seq: 1,
      kind: 'whole',
      atMs: template.atMs,
      tags: template.tags,
      body,
      wakeMs,
    })
    journal.release(id, epoch)
  }
  for (let from = 0; from < count; from += writtenAtOnce)
    await Promise.all(
      Array.from({ length: Math.min(writtenAtOnce, count - from) }, (_, index) => write(from + index)),
    )
}
