// In strict mode, a spawn shows what would go wrong once its tree has to run in another thread or on another node.
import { warnOnce } from '../cell/diagnostics/warn-once.ts'
import { asDelivered } from '../messaging/delivered-value.ts'
import { checkPayload } from '../messaging/ref.ts'
import type { Cell, Host } from '../cell/cell.ts'
import type { ActorDefinition } from '../definitions/definition.ts'

/** A root's arguments as a worker gets them. Those that cannot be sent stay as they are, and cause a warning. */
export function strictRootArgs(
  host: Host,
  { name, spec }: ActorDefinition,
  args: readonly unknown[],
): readonly unknown[] {
  if (spec.moves === false || host.findPayloadProblem(args) !== undefined) return args
  const attempt = `spawn "${name}"`
  checkPayload(host, attempt, args)
  return asDelivered(host, attempt, args) as readonly unknown[]
}

/** Call when the actor has its first state. */
export function warnIfUnmovable(cell: Cell): void {
  const { host, definition, args, state } = cell
  const root = unpinnedRootOf(cell)
  // An entity does not move with its children, but starts them again.
  if (root === undefined || host.services?.findEntityType(root.path) === root.definition) return
  const isLoaded = ({ name }: ActorDefinition): boolean => host.services?.findDefinition(name) !== undefined
  // A script that loads no file has nowhere to move to.
  if (!isLoaded(root.definition)) return
  const warn = (cause: string): void =>
    warnOnce(
      cell,
      `A tree of "${root.definition.name}" cannot move, so a drain leaves it behind: ${cause}. If that is intended, set moves: false.`,
    )
  if (!isLoaded(definition)) return warn(`no loaded file exports its child "${definition.name}"`)
  const problem = host.findPayloadProblem({ args, state: definition.childList ?? state })
  if (problem !== undefined) warn(`${problem.path.slice(2)} of "${definition.name}" is ${problem.what}`)
}

function unpinnedRootOf(cell: Cell): Cell | undefined {
  if (cell.parent === undefined || cell.definition.spec.moves === false) return undefined
  return cell.parent.parent === undefined ? cell : unpinnedRootOf(cell.parent)
}
