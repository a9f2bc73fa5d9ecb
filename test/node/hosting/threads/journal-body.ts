// A test thread that serves an in-memory journal.
import { JournalServer } from '../../../../node/hosting/thread-rpc/journal/journal-server.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { Runtime } from '../../../../runtime/runtime.ts'
import { Endpoint } from '../../../../node/hosting/threads/endpoint.ts'
import { SupervisionTree } from '../../../../supervisors/tree.ts'
import type { ThreadNotifications } from '../../../../node/hosting/thread-rpc/thread-protocol.ts'
import type { ThreadContracts } from '../../../../node/worker-thread.ts'
import type { ThreadInside } from '../../../../runtime/contracts/threads.ts'

/** Handles journal methods and `journal-new`, which creates a new journal. */
export async function runThread(inside: ThreadInside, { clock, random }: ThreadContracts): Promise<void> {
  const { id, name } = inside.request
  const runtime = new Runtime({ name, clock, random, thread: id, supervision: new SupervisionTree() })
  let desk = newDesk(clock)
  const endpoint = new Endpoint({
    thread: id,
    runtime,
    resolver: {
      resolve: (_path, answer) => answer(undefined),
      awaken: (_path, _waitMs, answer) => answer(undefined),
      watch: () => () => undefined,
      ended: () => undefined,
    },
    rpc: {
      call: (link, verb, input) => desk.handle(link.thread, verb, input) ?? null,
      control: (_link, verb, input) => {
        if (verb === 'journal-new') desk = newDesk(clock)
        else desk.release(input as ThreadNotifications['journal-release'])
      },
    },
  })
  endpoint.link(0, inside.wire)
}

function newDesk(clock: ThreadContracts['clock']): JournalServer {
  return new JournalServer(new MemoryJournal(clock, { bytesMax: 268_435_456 }), () => true)
}
