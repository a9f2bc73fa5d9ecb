// A client's retried asks leave nothing of an entity's state behind.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, startService } from 'troupe'
import { connect } from 'troupe/client'
import { localRef } from '../../../../../runtime/messaging/ref.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc')

const writers: WeakRef<object>[] = []
const doc = defineEntity('doc', {
  idleMs: 300,
  state: () => ({ text: '' }),
  on: {
    put(self, text: string) {
      self.state.text = text
      writers.push(new WeakRef(localRef(self.ref).runningCell!.extras.durable!))
    },
  },
})

test('a passivated entity frees its stored state', async () => {
  const apps = [defineApp({ name: 'docs', entities: [doc] })]
  await using service = await startService({
    apps,
    threads: 0,
    temporary: true,
    http: { listen: '127.0.0.1:0' },
  })
  using client: any = connect(service.url, { token: service.token })
  for (const key of ['a', 'b', 'c']) await client.entity('doc', key).ask('put', key, { retry: true })
  expect(writers).toHaveLength(3)
  await expect.poll(() => (collectGarbage(), writers.filter((one) => one.deref()).length)).toBe(0)
})
