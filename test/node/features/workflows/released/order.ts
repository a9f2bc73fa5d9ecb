// The workflow whose runs release ae06ed8 recorded in `journal.json.br`, a journal folder as Latin-1 text by path.
import { defineWorkflow, Fault } from 'troupe'

export const calls: string[] = []
/** While the histories were recorded, this step never ended. */
export const stalled = { step: '' }

export const order = defineWorkflow('order', async (flow, { rounds }: { rounds: number }) => {
  const step = <T>(name: string, result: T) =>
    flow.step(
      name,
      async ({ attempt }) => {
        if (stalled.step === `${flow.id} ${name}`) await new Promise(() => {})
        if (name === 'flaky' && attempt === 1) throw new Error('down')
        calls.push(`${flow.id} ${name}`)
        return result
      },
      { retry: { delayMs: 1 }, compensate: () => void calls.push(`${flow.id} undo ${name}`) },
    )
  const seen: unknown[] = await Promise.all([step('flaky', new Date(0)), step('charge', new Map([[1, 2n]]))])
  for (let round = 0; round < rounds; round++) await flow.step('count', () => round)
  seen.push(
    await Promise.race([
      flow.sleep('slow', 200).then(() => 'slow'),
      flow.sleep('fast', 1).then(() => 'fast'),
    ]),
  )
  seen.push(await flow.waitFor('never', { timeoutMs: 1 }).catch((fault: Fault) => fault.code))
  for (let item; (item = await Promise.race([flow.waitFor('add'), flow.waitFor('checkout')])) !== undefined;)
    seen.push(item)
  if (seen.includes('poison')) throw new Fault('order-rejected', 'Rejected', { hint: 'Order again.' })
  return [...seen, await step('ship', 'parcel')]
})
