// The loop analyzes, plans and stores in a thread of its own, also after its actors were killed.
import { startNode } from 'troupe'
import { healing } from 'troupe/healing'
import { expect, test } from 'vitest'
import { quickHealing } from '../../../scenarios/stories/self-heal/incidents.ts'
import { incidentWith, scratch } from './support.ts'

test('the worker and the store share a dedicated thread, and repair after a kill', async () => {
  await using folder = await scratch()
  await using node = await startNode({
    apps: ['healing'],
    threads: 1,
    strict: true,
    data: folder.path,
    config: { healing: { ...quickHealing, cooldownMs: 0 } },
  })
  const call = (name, input) => node.apps.call(name, input)
  const paths = [`healing/worker/${node.name}`, 'healing/store']
  const areDedicated = async () => {
    const [worker, store] = await Promise.all(paths.map((path) => node.admin.actor(path)))
    return worker?.thread > 1 && worker.thread === store?.thread
  }
  let repairs = 0
  healing(node).addAction({ name: 'oil', risk: 'low', run: () => repairs++ })
  await expect.poll(areDedicated).toBe(true)
  expect(await call('kill', { actor: 'healing/loop' })).toMatchObject({ path: 'healing/store' })
  await expect.poll(areDedicated).toBe(true)
  expect(await call('ask', { actor: node.name, message: 'status' })).toMatchObject({
    path: `healing/node/${node.name}`,
  })
  for (const actor of paths) {
    await call('kill', { actor })
    await expect.poll(areDedicated).toBe(true)
    const { incident } = await call('healing run', { action: 'oil' })
    await incidentWith(call, incident, { status: 'resolved' })
  }
  expect(repairs).toBe(2)
  await expect.poll(async () => (await node.admin.statistics()).threads.length).toBe(3)

  // A vote that does not answer holds up no other repair, and a move between threads lasts.
  healing(node).addAction({ name: 'replace', risk: 'high', run() {} })
  const voted = await call('healing run', { action: 'replace' })
  await incidentWith(call, voted.incident, { waitingFor: expect.stringContaining('open') })
  await node.admin.suspend(`governance-proposal/${voted.proposal}`)
  await call('move', { actor: 'healing/loop', to: '0' })
  for (let round = 0; round < 3; round++)
    await incidentWith(call, (await call('healing run', { action: 'oil' })).incident, { status: 'resolved' })
  expect((await node.admin.actor('healing/store')).thread).toBe(0)
  await node.admin.resume(`governance-proposal/${voted.proposal}`)
})
