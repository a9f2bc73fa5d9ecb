// Owns a node's entity types and sets up activation on the main thread.
import { compiled } from '../../runtime/definition.ts'
import { Cooldowns } from './cooldown.ts'
import { EntityRegister, entityPath } from './register.ts'
import { NearAwakener } from './near-awakener.ts'
import { Residents } from './residents.ts'
import { WaitingRoom } from './waiting-room.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { EntityOptions } from './entity-options.ts'

export class EntityKeeper {
  readonly register: EntityRegister
  readonly cooldowns: Cooldowns = new Cooldowns()
  readonly waiting: WaitingRoom
  /** Activations on the main thread. */
  readonly residents: Residents
  readonly #runtime: Runtime
  #isFar = false
  /** Called when a new entity type is registered. */
  defined: (name: string) => void = () => undefined

  /** @param residentMax the limit across all entity types */
  constructor(runtime: Runtime, residentMax: number | undefined) {
    this.#runtime = runtime
    this.register = new EntityRegister(residentMax)
    this.waiting = new WaitingRoom(runtime.host)
    this.residents = new Residents(runtime.host)
  }

  /** Delegates activation to the thread coordinator. */
  goFar(): void {
    this.#isFar = true
    this.#runtime.host.awakener = undefined
  }

  /** @throws {Fault} `definition-invalid` `entity-invalid` `entity-taken` `place-invalid` */
  define(definition: unknown, options: EntityOptions | undefined): void {
    const { name } = compiled(definition)
    const isNew = !this.register.has(name)
    this.register.define(compiled(definition), options)
    if (isNew) this.defined(name)
    if (!this.#isFar) this.#runtime.host.awakener ??= this.#near()
  }

  /**
   * Registers the entity type and returns the entity's path.
   * @throws {Fault} `name-invalid` and those of `define`
   */
  pathOf(definition: unknown, key: unknown, options: EntityOptions | undefined): string {
    const path = entityPath(compiled(definition), key)
    this.define(definition, options)
    return path
  }

  #near(): NearAwakener {
    const { register, residents, cooldowns, waiting } = this
    return new NearAwakener({ runtime: this.#runtime, register, residents, cooldowns, waiting })
  }
}
