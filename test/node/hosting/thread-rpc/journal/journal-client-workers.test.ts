// Tests the journal client over a real worker.
import { afterAll, expect, test } from 'vitest'
import { code } from '../../../../contracts/journal-fixture.ts'
import { JournalClient } from '../../../../../node/hosting/thread-rpc/journal/journal-client.ts'
import { requestOf } from '../../../../contracts/threads.ts'
import { Runtime } from '../../../../../runtime/runtime.ts'
import { Endpoint } from '../../../../../node/hosting/threads/endpoint.ts'
import { SystemClock } from '../../../../../node/platform/system/system-clock.ts'
import { SystemRandom } from '../../../../../node/platform/system/system-random.ts'
import { SystemThreads } from '../../../../../node/hosting/system-threads.ts'
import { testJournal } from '../../../../contracts/journal.ts'
import { SupervisionTree } from '../../../../../supervisors/tree.ts'
import { Writer } from '../../../../contracts/journal-writer.ts'
import type { ThreadCalls } from '../../../../../node/hosting/thread-rpc/thread-protocol.ts'

/** The roles are reversed here: the worker hosts the journal. */
function startIn(id: number): { readonly far: () => JournalClient; readonly end: () => Promise<void> } {
  const clock = new SystemClock()
  const runtime = new Runtime({
    name: 'test',
    clock,
    random: new SystemRandom(),
    supervision: new SupervisionTree(),
  })
  const endpoint = new Endpoint({
    thread: 0,
    runtime,
    resolver: {
      resolve: (_path, answer) => answer(undefined),
      awaken: (_path, _waitMs, answer) => answer(undefined),
      watch: () => () => undefined,
      ended: () => undefined,
    },
    rpc: { call: () => null, control: () => undefined },
  })
  const threads = new SystemThreads({
    clock,
    body: new URL('../../threads/journal-body.ts', import.meta.url).href,
  })
  const lost = Promise.withResolvers<void>()
  const thread = threads.start(requestOf(id, { heapMiBMax: 512 }), {
    lost: () => {
      endpoint.threadLost(id)
      lost.resolve()
    },
  })
  endpoint.link(id, thread.wire)
  return {
    far: () => {
      endpoint.control(id, 'journal-new', null)
      return new JournalClient({
        thread: 0,
        clock,
        call: (verb, input) => endpoint.call(id, verb, input) as Promise<ThreadCalls[typeof verb]['answer']>,
        tell: (verb, input) => endpoint.control(id, verb, input),
      })
    },
    end: async () => {
      await thread.terminate()
      await lost.promise
    },
  }
}

const worker = startIn(1)
afterAll(() => worker.end())

testJournal(
  'behind a real thread',
  async () => {
    const journal = worker.far()
    return { journal, end: () => journal.close() }
  },
  { runs: 50 },
)

test('the tip is unavailable through the proxy', () => {
  const journal = worker.far()
  expect(() => journal.tip).toThrow(code('journal-elsewhere') as Error)
  expect(() => journal.onTip()).toThrow(code('journal-elsewhere') as Error)
})

test('pending and later appends have an unknown outcome after the server thread is lost', async () => {
  const { far, end } = startIn(2)
  const journal = far()
  const ada = await Writer.open(journal, 'ada')
  await ada.commits(3)
  const ended = end()
  const first = ada.commit()
  await ended
  expect(await first).toEqual(code('journal-failed', 'unknown'))
  expect(await ada.commit()).toEqual(code('journal-failed', 'unknown'))
  await expect(Writer.open(journal, 'ada')).rejects.toEqual(code('thread-lost', 'unknown'))
  await journal.close()
})
