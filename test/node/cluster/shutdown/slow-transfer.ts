// Delays one move without slowing its nodes, as a large state does.
import { vi } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'

/** Call it at the step `sent`. */
export function delayTransfer(cluster, target, ms) {
  const method = cluster.node(target).cluster.calls.find('move-load')
  const handle = method.handle.bind(method)
  vi.spyOn(method, 'handle').mockImplementationOnce((...call) => {
    const answer = handle(...call)
    return pause(cluster.clock, ms).then(() => answer)
  })
}
