// Adds a small source to the demo. The visitor supplies the model, with --model and --model-url.
import type { DemoContext } from 'troupe'

export async function seed({ call }: DemoContext): Promise<void> {
  const text = 'day,country,total\n2025-01-05,France,120\n2025-01-19,Japan,80\n2025-02-02,France,45\n'
  await call('pipeline upload', { file: { name: 'invoices.csv', text } })
}
