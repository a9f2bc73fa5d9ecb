import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineActor, defineApp, defineEntity, defineWorkflow, startService } from 'troupe'
import { expect, test } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'

const note = defineEntity('note', {
  state: () => ({ text: '' }),
  index: ({ text }) => ({ text }),
  on: { write: ({ state }, text: string) => (state.text = text) },
})
const welcome = defineWorkflow('welcome', (flow) => flow.sleep('wait', 60_000))
const desk = defineActor('desk', {
  on: {
    forward: (self) => self.entity(note, 'a').ask('write', 'hello'),
    count: async (self) => (await self.query(note, {})).rows.length,
  },
})
const refusal = {
  code: 'definition-unknown',
  hint: expect.stringMatching(/List "\w+" in the app's "entities"/),
}

test('a service with data stores nothing for an unlisted type, even after a query of it', async () => {
  await using service = await serveInProcess({ apps: [defineApp({ name: 'office', entities: [desk] })] })
  const { node } = service
  expect((await node.query(note, {})).rows).toEqual([])
  expect(await node.entity(desk, 'front').ask('count')).toBe(0)
  for (const definition of [note, welcome] as any[])
    await expect(Promise.try(() => node.entity(definition, 'a'))).rejects.toMatchObject(refusal)
  await expect(node.entity(desk, 'front').ask('forward')).rejects.toThrow('no app lists that type')
  expect(await node.runtime.host.durability!.journal.head('note/a')).toBeUndefined()
})

test('it accepts volatile types, and those that the program or a start hook registers', async () => {
  const app = defineApp({ name: 'office', start: ({ node }) => void node.entity(welcome, 'first') })
  await using service = await serveInProcess({ apps: [app] })
  service.node.entities(note)
  expect(await service.node.entity(desk, 'front').ask('forward')).toBe('hello')
  expect(await service.node.entity(welcome, 'ada').ask('start')).toMatchObject({ status: 'running' })
})

test('a temporary service accepts any type', async () => {
  await using service = await startService({ temporary: true, threads: 0, http: { listen: '127.0.0.1:0' } })
  expect(await service.node.entity(note, 'a').ask('write', 'hello')).toBe('hello')
})

test('a run of a workflow that is exported and not listed resumes after a restart', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-unlisted-'))
  const options = { apps: [join(import.meta.dirname, 'exported-workflow-app.ts')], data: folder.path }
  {
    await using first = await serveInProcess(options)
    await first.node.entity(first.node.definitions.get('reminder') as any, 'ada').ask('start')
  }
  await using second = await serveInProcess(options)
  const { journal } = second.node.runtime.host.durability!
  const { seq } = (await journal.head('reminder/ada'))!
  // Asking the run would activate it.
  await expect
    .poll(async () => (await journal.head('reminder/ada'))!.seq, { timeout: 15_000 })
    .toBeGreaterThan(seq)
})

test('a handler on a worker gets the same refusal, until the program registers the type', async () => {
  const apps = [join(import.meta.dirname, 'exported-workflow-app.ts')]
  await using service = await serveInProcess({ apps, threads: 1 })
  const clerk: any = service.node.entity(service.node.definitions.get('clerk') as any, 'a')
  expect(await clerk.ask('isOnWorker')).toBe(true)
  await expect(clerk.ask('forward')).rejects.toMatchObject(refusal)
  service.node.entities(defineEntity('memo', { state: () => ({}), on: { add: () => 1 } }))
  expect(await clerk.ask('forward')).toBe(1)
})
