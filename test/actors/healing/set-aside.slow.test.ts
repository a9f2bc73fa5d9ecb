// A message that hangs its handler is not applied twice, not retried for ever, and erased with its actor.
import { readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { serialize } from 'node:v8'
import { defineActor } from 'troupe'
import { expect, test } from 'vitest'
import { eventually, scratch, startHealing } from './support.ts'

const never = () => new Promise<never>(() => {})
const unsafe = { code: 'replay-unsafe' }

function accountOf(gate: { hangs: boolean }) {
  return defineActor('account', {
    isDisposable: true,
    state: () => ({ credits: 0 }),
    events: { credited: (state) => void state.credits++ },
    on: {
      async credit(self, hang: string) {
        if (gate.hangs && hang.startsWith('before')) await never()
        if (hang === 'after a wait') await Promise.resolve()
        await self.persist('credited')
        if (gate.hangs && hang.startsWith('after')) await never()
      },
      credits: (self) => self.state.credits,
    },
  })
}

async function messagesOf({ call }: Awaited<ReturnType<typeof startHealing>>, count: number) {
  return await eventually(async () => {
    const messages: any[] = await call('healing messages')
    expect(messages).toHaveLength(count)
    return Object.fromEntries(messages.map(({ actor, id }) => [actor, { id }]))
  })
}

test('refuses a replay that could apply its message twice', async () => {
  await using loop = await startHealing({ stuckMs: 500 })
  const gate = { hangs: true }
  const account = accountOf(gate)
  const spawn = (name: string) => loop.node.spawn(account, name)
  const refs = await Promise.all(['clean', 'written', 'asked', 'late', 'waited'].map(spawn))
  const [clean, written, asked, late, waited] = refs
  for (const ref of refs) await ref.ask('credit', 'no')
  for (const ref of [clean, late]) ref.tell('credit', 'before')
  written.tell('credit', 'after')
  waited.tell('credit', 'after a wait')
  asked.ask('credit', 'before').catch(() => {})
  const credits = () => Promise.all(refs.map((ref) => ref.ask('credits', undefined, { timeoutMs: 60_000 })))
  expect(await credits()).toEqual([1, 2, 1, 1, 2])
  const ids = await messagesOf(loop, 5)
  await loop.incident(1, {
    timeline: expect.arrayContaining([
      expect.objectContaining({ text: expect.stringContaining('was set aside') }),
    ]),
  })
  gate.hangs = false

  await Promise.allSettled([1, 2, 3].map(() => loop.call('healing replay', ids.clean)))
  for (const id of [ids.written, ids.waited, ids.asked])
    await expect(loop.call('healing replay', id)).rejects.toMatchObject(unsafe)
  await loop.call('healing replay', { ...ids.asked, force: true })
  await loop.node.admin.suspend(late)
  await expect(loop.call('healing replay', { ...ids.late, timeout: 10 })).rejects.toMatchObject({
    code: 'ask-expired',
  })
  await expect(loop.call('healing replay', ids.late)).rejects.toMatchObject(unsafe)
  await loop.node.admin.resume(late)
  expect((await credits()).slice(0, 3)).toEqual([2, 2, 2])
})

test('erase removes the payloads of an actor from the files, also discarded ones, and keeps the others', async () => {
  await using folder = await scratch()
  await using loop = await startHealing({ stuckMs: 100 }, folder.path, join(folder.path, 'journal'))
  const account = accountOf({ hangs: true })
  const mailer = defineActor('mailer', { isDisposable: true, on: { credit: never, credits: () => 0 } })
  const names = ['ada', 'bob', 'eve', 'mail']
  const hang = async (name: string) => {
    const ref: any = await loop.node.spawn((name === 'mail' ? mailer : account) as any, `users/${name}`)
    ref.tell('credit', `before ${name}@example.com`)
    await ref.ask('credits', undefined, { timeoutMs: 60_000 })
  }
  await Promise.all(names.map(hang))
  async function stored() {
    const entries = await readdir(folder.path, { recursive: true, withFileTypes: true })
    const files = entries
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
    const text = (await Promise.all(files.map((file) => readFile(file, 'latin1').catch(() => '')))).join('')
    return names.filter((name) => text.includes(serialize(`before ${name}@example.com`).toString('base64')))
  }
  await loop.call('healing discard', (await messagesOf(loop, 4))['users/bob'])
  await expect(loop.node.admin.erase('users')).rejects.toMatchObject({ code: 'actor-unknown' })
  expect(await stored()).toEqual(names)
  for (const name of ['ada', 'bob', 'mail'])
    expect(await loop.node.admin.erase(`users/${name}`)).toMatchObject({ isComplete: true })
  expect(await stored()).toEqual(['eve'])
  expect(Object.keys(await messagesOf(loop, 1))).toEqual(['users/eve'])
})

test('leaves a reliable message that keeps hanging to an operator, and loses nothing', async () => {
  await using loop = await startHealing({ stuckMs: 50 })
  const seen = { tries: 0, hangs: true, jobs: [] as number[] }
  const worker = defineActor('worker', {
    isDisposable: true,
    triesMax: 2,
    on: { job: (_, job: number) => (seen.hangs && ++seen.tries ? never() : seen.jobs.push(job)) },
  })
  const ref = await loop.node.spawn(worker, 'worker')
  const sender = defineActor('sender', {
    events: { sent() {} },
    on: { send: () => [1, 2].forEach((job) => ref.tell('job', job, { reliable: true })) },
  })
  await (await loop.node.spawn(sender, 'sender')).ask('send')
  await eventually(async () => (await loop.call('healing incidents'))[0]?.status === 'escalated')
  expect(seen.tries).toBe(2)
  seen.hangs = false
  await loop.node.admin.kill(ref)
  await eventually(() => expect(seen.jobs).toEqual([1, 2]))
})
