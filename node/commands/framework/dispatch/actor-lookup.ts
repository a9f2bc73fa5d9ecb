// Looks up actors in this thread by path, and suggests a similar path on failure.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { suggestName } from '../../../../runtime/faults/suggest-name.ts'
import { deadLetterFault } from '../../../../runtime/messaging/router.ts'
import { detached } from '../../../../runtime/cell/cell-flags.ts'
import { descendants } from '../../../../runtime/cell/lookup.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { ThreadContext } from '../context.ts'

/** Maximum candidates for a suggestion. */
const comparedMax = 1_000

/** @throws {Fault} `actor-unknown` */
export function actorAt(local: ThreadContext, path: string): Cell {
  const cell = path === '' ? undefined : local.runtime.cellAt(path)
  if (cell === undefined) throw actorUnknown(local, path)
  if ((cell.flags & detached) !== 0) throw actorMoved(path)
  return cell
}

/** The dispatcher answers this fault with another lookup. */
export function actorMoved(path: string): Fault {
  return new Fault('actor-unknown', `Cannot reach "${escapeText(path, 120)}": it is moving`, {
    hint: 'Try again.',
    details: { isMoving: true },
  })
}

/** Like `actorAt`, but activates a passivated entity. @throws {Fault} `actor-unknown` or an activation fault */
export function receiverAt(local: ThreadContext, path: string): Cell {
  const found =
    local.runtime.cellAt(path) === undefined ? local.runtime.host.activator?.activate(path) : undefined
  if (typeof found === 'string') throw deadLetterFault({ to: { path }, name: 'the message' }, found)
  return found ?? actorAt(local, path)
}

/** @param known candidate paths for the suggestion; defaults to this thread's actors */
export function actorUnknown(local: ThreadContext, path: string, known?: readonly string[]): Fault {
  const near = known === undefined ? nearestPath(local, path) : suggestName(path, known)
  const shown = escapeText(path, 120)
  return new Fault('actor-unknown', `Cannot find "${shown}": no such actor`, {
    hint:
      near === undefined
        ? 'List actors with "tree", or spawn it.'
        : `Did you mean "${near}"? List actors with "tree".`,
  })
}

function nearestPath(local: ThreadContext, path: string): string | undefined {
  const { registry } = local.runtime.host
  const alike = registry.startingWith(path.slice(0, 1), comparedMax)
  return suggestName(path, alike) ?? suggestName(path, registry.startingWith('', comparedMax))
}

/** Whether a path is that of an actor or of one below it. */
export function isUnder(of: string, rootPath: string | undefined): boolean {
  return rootPath === undefined || of === rootPath || of.startsWith(`${rootPath}/`)
}

/** An actor and all below it, or with no path every actor, parents first. @throws {Fault} `actor-unknown` */
export function* actorsUnder(local: ThreadContext, path: string | undefined): Generator<Cell> {
  const top = path === undefined ? local.runtime.guardian : actorAt(local, path)
  if (path !== undefined) yield top
  yield* descendants(top)
}
