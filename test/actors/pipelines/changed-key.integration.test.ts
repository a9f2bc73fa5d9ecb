import { expect, test } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'

test('a new key that the stored rows do not fit is refused', async () => {
  await using service = await serveInProcess({ apps: ['pipelines'] })
  const save = (key) => {
    const write = { path: 'out.sqlite', table: 'orders', mode: 'upsert', key }
    const tasks = { orders: { read: { path: 'orders.csv' } }, load: { inputs: ['orders'], write } }
    return service.call('pipeline save', { definition: JSON.stringify({ name: 'sales', tasks }) })
  }
  await service.call('pipeline upload', { file: { name: 'orders.csv', text: 'id,city\n1,Oslo\n2,Oslo\n' } })
  await save(['id'])
  await service.call('pipeline run', { name: 'sales', wait: true })
  await expect(save(['city'])).rejects.toMatchObject({ code: 'pipeline-invalid' })
})
