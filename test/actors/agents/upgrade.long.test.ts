// Conversations, stored responses and usage that the real 0.2.0 has stored go on in this release.
import { join } from 'node:path'
import OpenAI from 'openai'
import { expect, test } from 'vitest'
import { MixedCluster } from '../../compatibility/mixed-cluster.ts'
import { releaseFolder } from '../../support/programs.ts'
import { startStrictProvider } from '../gateway/strict-providers.ts'

const previous = releaseFolder('6582be52')

test.skipIf(previous === undefined)('what 0.2.0 has stored goes on', async ({ onTestFinished }) => {
  let request
  const provider = await startStrictProvider(({ messages, input = messages }, text) => {
    request = text
    const [, word] = /"(Pay|Hang)"/.exec(JSON.stringify(input.at(-1))) ?? []
    return word ? { calls: [JSON.stringify({ hangs: word === 'Hang' })] } : { text: 'Fine' }
  })
  onTestFinished(provider.close)
  await using cluster = new MixedCluster(undefined, join(import.meta.dirname, 'support-app.ts'))
  const restart = (release) => cluster.stop('a').then(() => cluster.start('a', release))
  const run = (command, input = {}) => cluster.post(`commands/${command.replaceAll(' ', '/')}`, input)
  const ask = async (message, payload) =>
    (await cluster.post('actors/ask', { path: 'support/ada', message, payload })).reply
  const reaches = async (id, state) => {
    await expect.poll(() => ask('status', id), { interval: 50 }).toMatchObject(state)
  }
  const completed = { status: 'completed' }
  const say = (id, state = completed) => ask('send', { id, text: id }).then(() => reaches(id, state))
  const tenant = async (name) => {
    const { key } = await run('gateway key create', { name })
    return new OpenAI({ baseURL: `${cluster.url('a')}/v1`, apiKey: key }).responses
  }
  const after = ({ id }, input = 'More') => ({ model: 'm', previous_response_id: id, input, user: 'ada' })

  await cluster.start('a', previous)
  await run('gateway provider set', {
    name: 'p',
    config: { responses: true, url: provider.url, models: ['m'] },
  })
  const [owner, stranger] = [await tenant('owner'), await tenant('stranger')]
  const [first, deleted] = [await owner.create(after({}, 'One')), await owner.create(after({}))]
  await owner.delete(deleted.id)
  await say('Pay', { status: 'paused' })
  await ask('decide', { id: 'Pay/1', isApproved: false, reason: 'probably fraud' })
  await reaches('Pay', completed)
  const refusesStranger = async () => {
    for (const response of [first, deleted])
      await expect(stranger.create(after(response))).rejects.toMatchObject({
        code: 'previous_response_not_found',
      })
  }

  await restart('current')
  await refusesStranger()
  const second = await owner.create(after(first, 'Two'))
  const targets = [{ provider: 'p', model: 'm', price: { input: 1, output: 1, tools: { web_search: 1 } } }]
  const features = [
    () => run('gateway model set', { name: 'priced', config: { targets } }),
    () => run('gateway key create', { name: 'users', userBudget: 1 }),
    () => ask('send', { id: 'file', text: '', files: [{ url: 'data:text/plain;base64,YQ==' }] }),
  ]
  for (let turn = 0; turn < 75; turn++) {
    await say(`Q${turn}`)
    expect(request).toMatch(/^(?!.*fraud).*denied/)
  }
  const third = await owner.create(after(second, 'Three'))
  await run('cluster finalize')
  await owner.create(after(third, 'Four'))
  expect(request).toMatch(/One.*Two.*Three.*Four/)
  await refusesStranger()
  await owner.create(after({ id: 'resp_direct' }))
  expect(request).toContain('resp_direct')
  for (const feature of features) await feature()
  await reaches('file', completed)
  expect(await ask('view')).toHaveProperty('before')
})
