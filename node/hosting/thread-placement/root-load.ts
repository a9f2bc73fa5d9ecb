// Samples a thread's cumulative load per root and its outgoing message counts.
import { descendants } from '../../../runtime/cell/lookup.ts'
import { OutboundHandler } from '../../../transports/routing/outbound.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

/** Maximum roots per sample; a node with more is balanced by root count. */
export const sharesMax = 50_000

/** Totals for a subtree since it arrived on this thread. */
export interface RootLoad {
  readonly path: string
  readonly cpuMs: number
  readonly handled: number
  /** False if any definition in the subtree has `moves: false`. */
  readonly moves: boolean
}

export interface ThreadLoad {
  /** By this thread's own clock. */
  readonly nowMs: number
  readonly roots: readonly RootLoad[]
  /** Messages that this thread has sent, by the root that they were for. */
  readonly sent: readonly (readonly [top: string, count: number])[]
}

/** Costs a walk over all actors. */
export function threadLoadOf({ guardian, host }: Runtime): ThreadLoad {
  const { clock, remoting: elsewhere } = host
  const roots: RootLoad[] = []
  for (let root = guardian.firstChild; root !== undefined; root = root.next) {
    if (roots.length >= sharesMax) break
    roots.push(rootLoadOf(root))
  }
  const sent = new Map<string, number>()
  const routes = elsewhere instanceof OutboundHandler ? elsewhere.router.routes.values().take(sharesMax) : []
  for (const { home, sent: count } of routes)
    if (home !== undefined) sent.set(home.top, (sent.get(home.top) ?? 0) + count)
  return { nowMs: clock.now(), roots, sent: [...sent] }
}

function rootLoadOf(root: Cell): RootLoad {
  let { cpuMs, handled } = root
  let moves = root.definition.spec.moves !== false
  for (const cell of descendants(root)) {
    cpuMs += cell.cpuMs
    handled += cell.handled
    moves &&= cell.definition.spec.moves !== false
  }
  return { path: root.path, cpuMs, handled, moves }
}
