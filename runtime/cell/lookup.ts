// Resolves paths to cells, including generated names.
import type { Cell, Host } from './cell.ts'

/** O(1) for named actors; a generated name such as `counter$7` requires a scan of its siblings. */
export function lookup(host: Host, guardian: Cell, path: string): Cell | undefined {
  const named = host.registry.get(path)
  if (named !== undefined || !path.includes('$')) return named
  const cut = path.lastIndexOf('/')
  const name = path.slice(cut + 1)
  const above = path.slice(0, Math.max(cut, 0))
  // A root can share the node's name, so check both parents. Generated names never collide.
  const root = above === host.name ? childNamed(guardian, name) : undefined
  return root ?? childNamed(lookup(host, guardian, above), name)
}

function childNamed(parent: Cell | undefined, name: string): Cell | undefined {
  for (let child = parent?.firstChild; child !== undefined; child = child.next) {
    if (child.name === name) return child
  }
  return undefined
}

/**
 * All cells below one, parents before children, in the order of their start.
 * Iterative, because nested generators cost O(depth) per actor.
 */
export function* descendants(top: Cell): Generator<Cell> {
  let cell = top.firstChild
  while (cell !== undefined) {
    yield cell
    let next = cell.firstChild ?? cell.next
    let above: Cell | undefined = cell
    while (next === undefined && above !== undefined) {
      above = above.parent
      if (above === top) return
      next = above?.next
    }
    cell = next
  }
}
