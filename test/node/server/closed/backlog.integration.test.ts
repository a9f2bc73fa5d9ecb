// An incomplete result does not count other tenants' entities.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { serveInProcess } from '../../../support/serve.ts'

test('only a caller who sees all rows learns which or how many entities cannot be indexed', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-backlog-'))
  const data = folder.path
  function serve(indexVersion) {
    const doc = defineEntity('doc', {
      state: () => ({ tenant: '' }),
      indexVersion,
      index: ({ tenant }) => ({ tenant: indexVersion === 1 ? tenant : tenant.toLowerCase() }),
      on: { set: ({ state }, tenant) => void (state.tenant = tenant) },
    })
    const app = defineApp({
      name: 'docs',
      entities: [doc],
      auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
      access: {
        doc: { role: 'user', query: ({ caller }) => (caller.id === 'boss' ? {} : { tenant: caller.id }) },
      },
    })
    return serveInProcess({ apps: [app], data }).then((service) => ({ ...service, doc }))
  }
  {
    await using first = await serve(1)
    await first.node.entity(first.doc, 'a').ask('set', 'acme')
    await first.node.entity(first.doc, 'b').ask('set', null)
  }
  await using service = await serve(2)
  const query = (user) => service.client(user).query('doc', { allowIncomplete: true })
  await expect.poll(() => query('boss')).toMatchObject({ isComplete: false, waiting: 1 })
  const result = await query('acme')
  expect(result.isComplete).toBe(false)
  expect(result).not.toHaveProperty('waiting')

  const client = service.client('acme')
  for (const keys of [['b'], ['absent']]) {
    await expect(client.query('doc', { keys })).rejects.toMatchObject({ code: 'index-incomplete' })
    const lenient = { keys, allowIncomplete: true }
    expect(await client.query('doc', lenient)).toEqual({ rows: [], next: null, isComplete: false })
    using watch = client.watchQuery('doc', lenient)
    await expect.poll(() => watch.state.value?.isComplete).toBe(false)
  }
})
