// The entity types that a service with lasting storage will have at its next start. Nothing would resume the timers,
// reliable messages and runs of another type, so the service stores nothing for it.
import { Fault } from '../../../runtime/fault.ts'
import type { ActorDefinition } from '../../../runtime/definition.ts'

export class ListedTypes {
  readonly #isLoaded: (name: string) => boolean
  /** The types that the program registers itself. Undefined until the apps have started, which they do at every start. */
  #registered: Set<string> | undefined = undefined

  constructor(isLoaded: (name: string) => boolean) {
    this.#isLoaded = isLoaded
  }

  started(registered: readonly string[]): void {
    this.#registered = new Set(registered)
  }

  add(name: string): void {
    this.#registered?.add(name)
  }

  /** @throws {Fault} `definition-unknown` */
  check({ name, isDurable }: ActorDefinition): void {
    if (!isDurable || this.#registered?.has(name) !== false || this.#isLoaded(name)) return
    throw new Fault(
      'definition-unknown',
      `Cannot use the entities of "${name}": no app lists that type, so its stored work would not resume after a restart`,
      { hint: `List "${name}" in the app's "entities".` },
    )
  }
}
