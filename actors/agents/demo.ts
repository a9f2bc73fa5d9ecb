// Adds a small source to the demo. A recording or the visitor's model generates a pipeline for it.
import type { DemoContext } from 'troupe'

export { packages } from '../pipelines/demo.ts'

export async function seed({ call }: DemoContext): Promise<void> {
  const text = 'day,country,total\n2025-01-05,France,120\n2025-01-19,Japan,80\n2025-02-02,France,45\n'
  await call('pipeline upload', { file: { name: 'invoices.csv', text } })
}
