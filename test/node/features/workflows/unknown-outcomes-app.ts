import { defineApp, defineWorkflow } from 'troupe'

const undoable = { retry: { attemptsMax: 1 }, compensate() {} }
const child = defineWorkflow('child', async () => 1)

export const order = defineWorkflow('order', async (flow, situation: string) => {
  if (situation === 'error') await flow.step('charge', () => Promise.reject(new Error('Declined')), undoable)
  if (situation === 'timeout')
    await flow.step('charge', () => new Promise(() => {}), { ...undoable, timeoutMs: 10 }).catch(() => {})
  if (situation === 'child') for (let call = 0; call < 2; call++) await flow.child(child, flow.id)
  if (situation === 'abort')
    await flow.step(
      'charge',
      ({ signal }) =>
        new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('Aborted')))),
      undoable,
    )
})

export const app = defineApp({ name: 'shop', entities: [order, child] })
