// The entity types that a service with lasting storage will have at its next start. Nothing would resume the timers,
// reliable messages and runs of another type, so the service stores nothing for it.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'

export class ListedTypes {
  readonly #loaded: Definitions
  readonly #share: ((registered: string[]) => void) | undefined
  /** The types that the program registers itself. Undefined until the apps have started, which they do at every start. */
  #registered: Set<string> | undefined = undefined

  /** @param share passes the names to `enforce` in the worker threads */
  constructor(loaded: Definitions, share?: (registered: string[]) => void) {
    this.#loaded = loaded
    this.#share = share
  }

  enforce(registered: string[]): void {
    this.#registered = new Set(registered)
    this.#share?.(registered)
  }

  add(name: string): void {
    if (this.#registered?.has(name) === false) this.enforce([...this.#registered, name])
  }

  /** @throws {Fault} `definition-unknown` */
  check({ name, isDurable }: ActorDefinition): void {
    if (!isDurable || this.#registered?.has(name) !== false || this.#loaded.find(name) !== undefined) return
    throw new Fault(
      'definition-unknown',
      `Cannot use the entities of "${name}": no app lists that type, so its stored work would not resume after a restart`,
      { hint: `List "${name}" in the app's "entities".` },
    )
  }
}
