// Large states agree with a plain model on PostgreSQL.
import { test } from 'vitest'
import { startNode } from '../../../index.ts'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { compareWithModel } from './model.ts'
import type { Node } from '../../../index.ts'

test.skipIf(postgresBin() === undefined)('a large state agrees with the model on PostgreSQL', async () => {
  await using server = await startPostgres()
  let node: Node | undefined
  await using store = {
    through: (work) => work,
    async restart(file: string) {
      await node?.stop()
      node = await startNode({ store: { url: server.url, secret }, threads: 0, load: [file] })
      return [node]
    },
    [Symbol.asyncDispose]: async () => await node?.stop(),
  }
  await compareWithModel(store, 4, 3)
})
