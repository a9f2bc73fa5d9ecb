// A response id reaches a provider only for its own tenant, whether or not its owner was stored.
import OpenAI from 'openai'
import { expect, test, vi } from 'vitest'
import { ResponseStore } from '../../../actors/gateway/responses/response-store.ts'
import { serveInProcess } from '../../support/serve.ts'
import { startStrictProvider } from './strict-providers.ts'

vi.setConfig({ testTimeout: 120_000 })
const after = (id) => ({ model: 'm', previous_response_id: id, input: 'More' })

test('no route gives a tenant the response of another', async ({ onTestFinished }) => {
  const continued = []
  const provider = await startStrictProvider(({ previous_response_id: id, stream }) => {
    if (id) continued.push(id)
    return { text: 'Yes', hold: stream && { at: 'response.completed', until: new Promise(() => {}) } }
  })
  onTestFinished(provider.close)
  const providers = { p: { type: 'openai', url: provider.url, models: ['m'] } }
  const service = await serveInProcess({ apps: ['gateway'], config: { gateway: { providers } } })
  onTestFinished(() => service.stop())
  const tenant = async (name) => {
    const { key } = await service.call('gateway key create', { name })
    return new OpenAI({ baseURL: `${service.url}/v1`, apiKey: key, maxRetries: 0 }).responses
  }
  const [owner, stranger] = [await tenant('owner'), await tenant('stranger')]
  const missing = { code: 'previous_response_not_found' }

  const outside = await owner.create(after('resp_direct'))
  const deleted = await owner.create(after())
  await owner.delete(deleted.id)
  await expect(owner.create(after(deleted.id))).rejects.toMatchObject(missing)
  using save = vi.spyOn(ResponseStore.prototype, 'save').mockRejectedValueOnce(new Error('The disk is full'))
  const unstored = await owner.create(after())
  expect([unstored.output_text, save.mock.settledResults[0].type]).toEqual(['Yes', 'rejected'])
  const ids = ['resp_direct', outside.id, deleted.id, unstored.id, (await owner.compact(after())).id]
  const unfinished = await owner.create({ ...after(), stream: true })
  ids.push((await unfinished[Symbol.asyncIterator]().next()).value.response.id)

  for (const id of ids) {
    await expect(stranger.create(after(id))).rejects.toMatchObject(missing)
    await expect(stranger.compact(after(id))).rejects.toMatchObject(missing)
    await expect(stranger.inputTokens.count(after(id))).rejects.toMatchObject(missing)
    await expect(stranger.retrieve(id)).rejects.toMatchObject({ status: 404 })
    await expect(stranger.delete(id)).rejects.toMatchObject({ status: 404 })
  }
  unfinished.controller.abort()
  await owner.create(after(outside.id))
  expect(continued).toEqual(['resp_direct', outside.id])
})
