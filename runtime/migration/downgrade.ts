// Converts captured state for a target that runs older definitions.
import { findSharedObjects } from '../durable/state/shared-objects.ts'
import { Fault } from '../faults/fault.ts'
import { runHook } from '../cell/hook.ts'
import { withSharedObjects, withRestoredObjects } from './captured-objects.ts'
import { copyData } from '../base/copy-data.ts'
import type { ActorDefinition } from '../definitions/definition.ts'
import type { Captured, CapturedCell } from './captured.ts'
import type { Host } from '../cell/cell.ts'

export interface DowngradeTarget {
  /** The target's lower versions, by definition name. */
  readonly lower: ReadonlyMap<string, number>
  /** The local definition; only the newer code knows both schemas. */
  definitionOf(name: string): ActorDefinition | undefined
}

/**
 * @param captured a copy, whose states may be changed
 * @throws {Fault} `downgrade-failed` a definition's `downgrade` threw
 */
export function downgraded(host: Host, captured: Captured, code: DowngradeTarget): Captured {
  const cells = withRestoredObjects(captured).cells.map((cell) => {
    const version = code.lower.get(cell.definition)
    return version === undefined ? cell : asOf(version, cell)
  })
  return withSharedObjects({ path: captured.path, cells })

  function asOf(version: number, cell: CapturedCell): CapturedCell {
    const { durable, isAlive } = cell
    const state = isAlive ? runHook(host, () => stateOf(version, cell)) : cell.state
    // The target may be unable to read records written by the newer code.
    return {
      ...cell,
      version,
      state,
      durable: durable && { ...durable, shared: findSharedObjects(state), isReshaped: true },
    }
  }

  function stateOf(version: number, { definition, state }: CapturedCell): unknown {
    try {
      return code.definitionOf(definition)?.spec.downgrade?.(copyData(state), version)
    } catch (error) {
      throw Fault.wrap(
        error,
        'downgrade-failed',
        `Cannot move "${captured.path}": cannot downgrade the state to version ${version} of "${definition}"`,
      )
    }
  }
}
