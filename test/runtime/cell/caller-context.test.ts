// Whose AsyncLocalStorage stores a transaction's body sees.
import { AsyncLocalStorage } from 'node:async_hooks'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineEntity, startNode } from 'troupe'
import { expect, test } from 'vitest'
import { contextMessage } from '../../../runtime/cell/context.ts'

const tenant = new AsyncLocalStorage<string>()
const account = defineEntity('account', {
  state: () => ({}),
  on: { tenant: () => tenant.getStore() ?? 'none' },
})

test("a transaction's body sees its own caller's stores, and its handlers see none", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-context-'))
  await using node = await startNode({ journal: folder.path, log: false })
  const seen = ['a', 'b'].map((name) =>
    tenant.run(name, () =>
      node.transact([node.entity(account, 'shared')], async (shared) => [
        await shared.ask('tenant'),
        tenant.getStore(),
        contextMessage()?.name ?? 'no message',
      ]),
    ),
  )
  expect(await Promise.all(seen)).toEqual([
    ['none', 'a', 'no message'],
    ['none', 'b', 'no message'],
  ])
})
