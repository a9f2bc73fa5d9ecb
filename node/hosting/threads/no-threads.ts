// The `Threads` implementation for a node without workers.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Threads } from '../../../runtime/contracts/threads.ts'

export const noThreads: Threads = {
  cores: 1,
  start() {
    throw new Fault('threads-full', 'Cannot start a thread: the node has none besides the main one', {
      hint: 'Start the node with the option `threads`.',
    })
  },
}
