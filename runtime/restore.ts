// Rebuilds a captured subtree in this runtime, paused.
import { RestoredSubtree, removeRestoredCell } from './arrival.ts'
import { Cell } from './cell.ts'
import { closed, ended } from './cell-flags.ts'
import { escapeText } from './escape.ts'
import { Fault } from './fault.ts'
import { populateCell, restoreWatches } from './furnish.ts'
import { runHook } from './hook.ts'
import { actorsMax } from './spawn.ts'
import type { Captured, CapturedCell } from './captured.ts'
import type { Host } from './cell.ts'
import type { ActorDefinition } from './definition.ts'
import type { Plan, RestoreContext } from './furnish.ts'

/**
 * Validates a capture and builds it under the guardian. It is counted and registered, but must not receive messages
 * until `activate`; `dispose` removes it.
 * @throws {Fault} `definition-unknown` from `definitionOf` · `definition-differs` incompatible state version
 * @throws {Fault} `behaviour-unknown` `name-taken` `actors-full` `actor-stopped` it cannot be hosted here
 * @throws {Fault} `upgrade-failed` the definition's `upgrade` threw
 */
export function restore(
  host: Host,
  guardian: Cell,
  captured: Captured,
  context: RestoreContext,
): RestoredSubtree {
  checkCapacity(host, guardian, captured)
  const plans = captured.cells.map((cell) => planOf({ host, path: captured.path }, cell, context))
  const cells: Cell[] = []
  for (const plan of plans) cells.push(createCell(host, guardian, cells, plan))
  try {
    checkNames(host, captured.path, cells)
  } catch (fault) {
    cells[0]?.parent?.unlink(cells[0])
    throw fault
  }
  const populated: Cell[] = []
  try {
    const ticks = plans.flatMap((plan, index) => {
      const cell = cells[index] as Cell
      const own = populateCell(cell, plan, context)
      populated.push(cell)
      return own
    })
    restoreWatches(cells, plans, context)
    return new RestoredSubtree(captured, cells, ticks)
  } catch (error) {
    // The capture is malformed: roll back the partial restore.
    const half = cells[populated.length]
    if (half?.hasName === true) host.registry.delete(half.path)
    for (const cell of populated) removeRestoredCell(cell)
    cells[0]?.parent?.unlink(cells[0])
    throw error
  }
}

interface Attempt {
  readonly host: Host
  /** The root's path. */
  readonly path: string
}

function planOf({ host, path }: Attempt, data: CapturedCell, context: RestoreContext): Plan {
  const attempt = `Cannot restore "${path}"`
  const definition = context.definitionOf(data.definition, data.version)
  if (Fault.is(definition)) throw definition
  const isOld = checkVersion(attempt, data, definition)
  const state = isOld && data.isAlive ? runHook(host, () => upgraded(attempt, data, definition)) : data.state
  const behaviour = definition.behaviours.get(data.behaviour)
  if (behaviour === undefined) {
    throw new Fault(
      'behaviour-unknown',
      `${attempt}: "${data.definition}" has no behaviour "${escapeText(data.behaviour, 64)}" here`,
      {
        hint: `Load a version here that has it, or let the actor become one of: ${[...definition.behaviours.keys()].join(', ')}.`,
      },
    )
  }
  return { data, definition, behaviour, state }
}

/** Returns whether the state needs an upgrade. */
function checkVersion(attempt: string, data: CapturedCell, { version, spec }: ActorDefinition): boolean {
  if (version === data.version) return false
  if (version > data.version && spec.upgrade !== undefined) return true
  const why = version < data.version ? 'which is older' : 'which has no upgrade'
  throw new Fault(
    'definition-differs',
    `${attempt}: it is "${data.definition}" of version ${data.version}, and version ${version} is loaded here, ${why}`,
    {
      hint: 'Load the same version here, or a newer one with an upgrade.',
      details: { definition: data.definition, version: data.version, loaded: version },
    },
  )
}

function upgraded(attempt: string, data: CapturedCell, { spec }: ActorDefinition): unknown {
  try {
    return spec.upgrade?.(data.state, data.version)
  } catch (error) {
    throw Fault.wrap(
      error,
      'upgrade-failed',
      `${attempt}: cannot upgrade "${data.definition}" from version ${data.version}`,
    )
  }
}

function checkCapacity(host: Host, guardian: Cell, { path, cells }: Captured): void {
  const attempt = `Cannot restore "${path}" on node "${host.name}"`
  if ((guardian.flags & (closed | ended)) !== 0) {
    throw new Fault('actor-stopped', `${attempt}: the node is stopping`, {
      hint: 'Move it to another node or thread.',
    })
  }
  if (host.totals.actors + cells.length > actorsMax) {
    throw new Fault(
      'actors-full',
      `${attempt}: ${host.totals.actors} of ${actorsMax} actors exist, and the move adds ${cells.length}`,
      {
        hint: 'Move it to another node or thread.',
      },
    )
  }
}

/** Creates and links an empty cell with a fresh incarnation counter. */
function createCell(host: Host, guardian: Cell, cells: readonly Cell[], { data, definition }: Plan): Cell {
  const parent = data.parent < 0 ? guardian : (cells[data.parent] ?? guardian)
  const key = typeof data.key === 'string' ? data.key : data.key - host.keyBase
  const cell = new Cell({ host, parent, key }, definition, {
    spec: Object.freeze(data.spec),
    args: data.args,
  })
  parent.link(cell)
  return cell
}

function checkNames(host: Host, path: string, cells: readonly Cell[]): void {
  const [root] = cells
  if (root === undefined) return
  const taken = cells.find((cell) => cell.hasName && host.registry.has(cell.path)) ?? findDuplicateRoot(root)
  if (taken === undefined) return
  throw new Fault('name-taken', `Cannot restore "${path}": an actor already exists at "${taken.path}"`, {
    hint: 'Stop the existing actor, wait for it to terminate, then retry the move.',
  })
}

/** An anonymous root is not in the registry, so its siblings must be scanned. */
function findDuplicateRoot(root: Cell): Cell | undefined {
  if (root.hasName) return undefined
  const { path } = root
  return root.parent
    ?.children()
    .find((other) => other !== root && other.key === root.key && other.path === path)
}
