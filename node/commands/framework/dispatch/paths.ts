// Probe for the actor paths in one thread that start with a prefix.
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { ThreadContext } from '../context.ts'
import type { Probe } from './probe.ts'

/** Maximum siblings scanned for unnamed actors. */
const siblingsMax = 100_000

export interface PathsInput {
  readonly start: string
  readonly limit: number
}

/** Named actors come from the registry, unnamed ones from the parent's children. Sorted. */
export const paths: Probe<PathsInput, string[]> = {
  name: 'paths',
  run(local, { start, limit }) {
    const named = local.runtime.host.registry.startingWith(start, limit)
    return [...new Set([...named, ...unnamed(local, start, limit)])].slice(0, limit).toSorted()
  },
}

function unnamed({ name, runtime }: ThreadContext, start: string, limit: number): string[] {
  const above = start.slice(0, Math.max(0, start.lastIndexOf('/')))
  const parent = above === '' || above === name ? runtime.guardian : runtime.cellAt(above)
  const found: string[] = []
  let scanned = 0
  let child: Cell | undefined = parent?.firstChild
  for (; child !== undefined && scanned < siblingsMax && found.length < limit; child = child.next) {
    scanned++
    if (typeof child.key === 'number' && child.path.startsWith(start)) found.push(child.path)
  }
  return found
}
