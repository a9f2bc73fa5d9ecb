// Each message of an entity takes effect wholly or not at all: in a journal folder, and on PostgreSQL.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'vitest'
import { startNode } from '../../../index.ts'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { EntityModel } from './model.ts'
import type { Node, NodeOptions } from '../../../index.ts'

function storeOf(options: NodeOptions) {
  let node: Node | undefined
  return {
    stopsCleanly: true,
    through: (work) => work,
    async restart(file: string) {
      await node?.stop()
      node = await startNode({ ...options, threads: 0, load: [file] })
      return [node]
    },
    [Symbol.asyncDispose]: async () => await node?.stop(),
  }
}

describe.each(['saved', 'evented'] as const)('%s', (type) => {
  test('agrees with the model in a folder', async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-entity-'))
    await using store = storeOf({ journal: join(folder.path, 'journal') })
    await new EntityModel(store, type, 5).run(3)
  })

  test.skipIf(postgresBin() === undefined)('agrees with the model on PostgreSQL', async () => {
    await using server = await startPostgres()
    await using store = storeOf({ store: { url: server.url, secret } })
    await new EntityModel(store, type, 6).run(3)
  })
})
