// Executes load faults inside a member process.
import { Fault } from '../../../runtime/faults/fault.ts'
import { convertBack } from '../../testing/app/roll-release.ts'
import { machineMs } from './machine-clock.ts'
import { threadCrasher } from './thread-crasher.ts'
import { crashApp, tourApp } from '../../testing/app/app-actors.ts'
import { logEvent } from './member-log.ts'
import type { Node } from '../../../node/node.ts'

export type LoadRequest =
  /** Moves a root between nodes for `ms`. */
  | { readonly do: 'tour'; readonly root: string; readonly nodes: readonly string[]; readonly ms: number }
  | { readonly do: 'tour-app'; readonly nodes: readonly string[]; readonly ms: number }
  | { readonly do: 'crash-app' }
  /** Sends a burst of no-op messages. */
  | { readonly do: 'flood'; readonly root: string; readonly count: number }
  | { readonly do: 'poison'; readonly root: string }
  /** Blocks the main event loop. */
  | { readonly do: 'stall'; readonly ms: number }
  /** Blocks each turn of the main event loop briefly. It answers at once. */
  | { readonly do: 'saturate'; readonly ms: number }
  /** Runs `cluster rollback`. */
  | { readonly do: 'convert-back' }
  /** Allocates and discards memory. */
  | { readonly do: 'hog'; readonly ms: number }
  /** Offsets the wall clock. */
  | { readonly do: 'skew'; readonly ms: number }
  /** Crashes or blocks the first worker thread. */
  | { readonly do: 'sabotage'; readonly how: ThreadFaultKind }

export type ThreadFaultKind = 'spin' | 'exit' | 'throw' | 'heap' | 'buffers'

const realNow = Date.now

export async function injectLoad(request: LoadRequest, node: Node): Promise<unknown> {
  switch (request.do) {
    case 'tour':
      return await tour(request, node)
    case 'tour-app':
      return logEvent({
        type: 'note',
        kind: 'app-moves',
        why: `${await tourApp(node, request.nodes, request.ms)}`,
      })
    case 'crash-app':
      return logEvent({ type: 'note', kind: 'app-kills', why: `${await crashApp(node)}` })
    case 'flood': {
      const ref = node.find(request.root)
      for (let count = 0; count < request.count; count++) ref?.tell('noise', count)
      return undefined
    }
    case 'poison':
      return node.find(request.root)?.tell('poison')
    case 'stall': {
      const untilMs = machineMs() + request.ms
      while (machineMs() < untilMs);
      return undefined
    }
    case 'saturate':
      return void saturate(request.ms)
    case 'convert-back':
      return await convertBack(node)
    case 'hog':
      return await hog(request.ms)
    case 'skew':
      Date.now = () => realNow() + request.ms
      return undefined
    case 'sabotage': {
      const ref = await node.spawn(threadCrasher, { place: { thread: 1 } })
      return ref.tell(request.how)
    }
  }
}

/** @returns the number of moves, and the number of refusals by fault code */
async function tour(
  { root, nodes, ms }: LoadRequest & { readonly do: 'tour' },
  node: Node,
): Promise<unknown> {
  const untilMs = machineMs() + ms
  const refused: Record<string, number> = {}
  let moved = 0
  for (let stop = 0; machineMs() < untilMs; stop++) {
    const ref = node.find(root)
    const to = nodes[stop % nodes.length]
    if (ref === undefined || to === undefined) break
    try {
      await node.move(ref, { node: to })
      moved++
    } catch (error) {
      const code = Fault.is(error) ? error.code : String(error)
      refused[code] = (refused[code] ?? 0) + 1
      // Yield, so that immediate refusals do not starve the event loop.
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
  return { moved, refused }
}

async function saturate(ms: number): Promise<void> {
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (const untilMs = machineMs() + ms; machineMs() < untilMs;) {
    // Waiting instead of computing leaves the machine's cores to the other nodes.
    Atomics.wait(never, 0, 0, 10)
    await new Promise((resolve) => setImmediate(resolve))
  }
}

async function hog(ms: number): Promise<void> {
  const untilMs = machineMs() + ms
  let held: unknown[] = []
  while (machineMs() < untilMs) {
    held.push(
      Buffer.alloc(4_194_304, 1),
      Array.from({ length: 20_000 }, (_, index) => ({ index })),
    )
    if (held.length > 100) held = []
    await new Promise((resolve) => setImmediate(resolve))
  }
}
