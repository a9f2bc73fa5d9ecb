// An app that already has data adds `tenants`.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity, defineRead, startNode } from 'troupe'
import { expect, test } from 'vitest'
import { checkRelease } from '../../../../node/apps/release-check/check-release.ts'
import { Definitions } from '../../../../node/platform/modules/definitions.ts'

function release(hasTenants: boolean) {
  const org = defineEntity('org', {
    state: () => ({ owner: '' }),
    on: { found: ({ state }) => void (state.owner = 'ann') },
  })
  const note = defineEntity('note', {
    state: () => ({ text: '' }),
    index: ({ text }) => ({ text: hasTenants ? text.trim() : text }),
    indexVersion: 1,
    on: { write: ({ state }, text) => void (state.text = text) },
  })
  const reads = {
    list: async (_, { query }) => (await query(note, { orderBy: 'text' })).rows.map(({ key }) => key),
    search: async (_, { sql }) => (await sql`select _key from note order by text`).map(({ _key }) => _key),
  }
  const app = defineApp({
    name: 'notes',
    entities: [org, note],
    ...(hasTenants && {
      tenants: { entity: org, roles: { owner: {} }, roleOf: () => 'owner' },
      commands: Object.entries(reads).map(([name, run]) => defineRead({ name, role: 'owner', run })),
    }),
  })
  return { org, note, apps: [app] }
}

test("its index is rebuilt, and an entity that cannot be read fails only its own tenant's reads", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-tenants-'))
  {
    const { org, note, apps } = release(false)
    await using node = await startNode({ data: folder.path, apps, threads: 0, log: false })
    for (const tenant of ['acme', 'bolt', 'core']) await node.entity(org, tenant).ask('found')
    for (const [key, text] of Object.entries({ 'acme/1': 'b', 'acme/2': 'a', 'bolt/1': 5, 'core/1': 6 }))
      await node.entity(note, key).ask('write', text)
    expect((await node.query(note)).rows.length).toBe(4)
    await node.entity(note, 'stray/1').ask('write', 'c')
    const definitions = new Definitions()
    await definitions.addApp(release(true).apps[0])
    const findings = await checkRelease(definitions, [node.runtime.host.durability], node.runtime.host)
    expect(findings.filter(({ text }) => text.includes('has no entity'))).toMatchObject([
      { level: 'failure', type: 'note', text: expect.stringMatching(/^1 .*stray/) },
    ])
  }
  await using node = await startNode({ data: folder.path, apps: release(true).apps, threads: 0, log: false })
  for (const name of ['list', 'search']) {
    expect(await node.apps.call(name, { tenant: 'acme' })).toEqual(['acme/2', 'acme/1'])
    const fault = await node.apps.call<any>(name, { tenant: 'core' }).catch((error) => error)
    expect(fault.code).toBe(name === 'list' ? 'index-incomplete' : 'query-invalid')
    expect(JSON.stringify(fault)).not.toContain('bolt')
  }
})
