// Adds the ledger to the demo, where it records what the visitor does.
import type { DemoContext } from 'troupe'

export async function seed({ call }: DemoContext): Promise<void> {
  await call('ledger note', { subject: 'demo', text: 'The demo cluster started.' })
}
