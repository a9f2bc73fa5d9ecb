// The part of an app that the module loader needs, in every thread.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

/** An operator's request to move a root to another node. */
export interface AppMove {
  readonly path: string
  readonly node: string
  /** Only check it. Every move begins with such a call. */
  readonly isDryRun: boolean
}

export type NameResolver = (name: string) => string | undefined | Promise<string | undefined>

/** A class, so that the loader can find it among a module's exports. */
export abstract class LoadableApp {
  abstract readonly name: string
  abstract readonly spec: {
    readonly requires?: readonly string[]
    readonly filtersMessages?: boolean
    readonly isConfidential?: boolean
    readonly commands?: readonly { readonly name: string }[]
  }
  abstract readonly singletons: ReadonlyMap<string, { readonly place?: unknown }>
  /** Every definition that the app names. */
  abstract readonly definitions: readonly ActorDefinition[]
  /** Each singleton, and one entity of each type. @internal */
  abstract samplePaths(): (readonly [path: string, definition: ActorDefinition])[]
}

export function appInvalid(
  name: string,
  problem: string,
  hint: string = 'See docs/integrate/apps.md.',
): Fault {
  return new Fault('app-invalid', `Cannot use the app "${name}": ${problem}`, { hint })
}
