// Owns a node's entity types and sets up activation on the main thread.
import { compiled } from '../../../runtime/definitions/definition.ts'
import { Cooldowns } from './cooldown.ts'
import { EntityTypeRegistry } from './entity-types.ts'
import { LocalActivator } from './local-activator.ts'
import { ActivationTable } from './activation-table.ts'
import { ActivationQueue } from './activation-queue.ts'
import { entityPath } from '../../../runtime/contracts/entity-key.ts'
import { StuckTable } from './stuck-table.ts'
import { optionWarnings } from '../../../runtime/definitions/definition-options.ts'
import { HungTable } from './hung-table.ts'
import { UnreadableTable } from './unreadable-table.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { EntityOptions } from './entity-options.ts'

export class EntityManager {
  readonly register: EntityTypeRegistry
  readonly cooldowns: Cooldowns = new Cooldowns()
  readonly waiting: ActivationQueue
  /** Activations on the main thread. */
  readonly activations: ActivationTable
  /** Also has the stuck work of actors that are not entities. */
  readonly stuck: StuckTable
  /** @internal */
  readonly hung: HungTable
  /** @internal */
  readonly unreadable: UnreadableTable
  readonly #runtime: Runtime
  readonly #added: (definition: ActorDefinition) => void
  #isThreaded = false
  /** Called when a new entity type is registered. */
  defined: (name: string) => void = () => undefined

  /** @param residentMax the limit across all entity types */
  constructor(
    runtime: Runtime,
    residentMax: number | undefined,
    added: (definition: ActorDefinition) => void = () => {},
  ) {
    this.#added = added
    this.#runtime = runtime
    runtime.host.asks.failureOf = (path) => this.cooldowns.failureOf(path)
    this.register = new EntityTypeRegistry(residentMax)
    this.stuck = new StuckTable(runtime.host)
    this.hung = new HungTable(runtime.host)
    this.unreadable = new UnreadableTable(runtime.host, (path) => this.stuck.isElsewhere(path))
    this.cooldowns.onFailure = (path, fault) => this.unreadable.report(path, fault)
    this.waiting = new ActivationQueue(runtime.host)
    this.activations = new ActivationTable(runtime.host)
  }

  /** Stops or resumes activations, and logs that under the node's name. */
  setMemoryFull(isFull: boolean, nodeName: string): void {
    this.register.isMemoryFull = isFull
    const message = isFull
      ? 'Memory is nearly full and no durable entity is idle, so new activations are refused'
      : 'Memory is available again, so activations continue'
    this.#runtime.host.events.log(isFull ? 'warn' : 'info', { path: nodeName }, message)
  }

  /** Delegates activation to the thread coordinator. */
  useThreads(): void {
    this.#isThreaded = true
    this.#runtime.host.activator = undefined
  }

  /** @throws {Fault} `definition-invalid` `entity-invalid` `entity-taken` `place-invalid` */
  define(definition: unknown, options: EntityOptions | undefined): void {
    const { name } = compiled(definition)
    const isNew = !this.register.has(name)
    this.register.define(compiled(definition), options)
    if (isNew) {
      const { isStrict, events } = this.#runtime.host
      for (const warning of isStrict ? optionWarnings(compiled(definition)) : [])
        events.log('warn', { path: name }, `The definition ${warning}`)
      this.#added(compiled(definition))
      this.defined(name)
    }
    if (!this.#isThreaded) this.#runtime.host.activator ??= this.#createLocalActivator()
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

  #createLocalActivator(): LocalActivator {
    const { register, activations, cooldowns, waiting } = this
    return new LocalActivator({ runtime: this.#runtime, register, activations, cooldowns, waiting })
  }
}
