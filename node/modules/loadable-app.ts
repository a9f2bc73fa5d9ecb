// The part of an app that the module loader needs, in every thread.
import { Fault } from '../../runtime/fault.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'

/** A class, so that the loader can find it among a module's exports. */
export abstract class LoadableApp {
  abstract readonly name: string
  abstract readonly spec: {
    readonly requires?: readonly string[]
    readonly filtersMessages?: boolean
    readonly commands?: readonly { readonly name: string }[]
  }
  /** Every definition that the app names. */
  abstract readonly definitions: readonly ActorDefinition[]
}

export function appInvalid(
  name: string,
  problem: string,
  hint: string = 'See docs/integrate/apps.md.',
): Fault {
  return new Fault('app-invalid', `Cannot use the app "${name}": ${problem}`, { hint })
}
