// A node's entity types, with their options, counters and activation limits.
import { Fault } from '../../../runtime/faults/fault.ts'
import { pathBytesMax } from '../../../runtime/contracts/path.ts'
import { checkResidentMax, readEntityOptions } from './entity-options.ts'
import { decodeKey } from '../../../runtime/contracts/entity-key.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { EntityOptions, EntityRules } from './entity-options.ts'

/** Default for the node option `residentMax`, across all types: 0.6 to 1.7 GB. */
export const nodeResidentMaxDefault = 1_000_000
export const entityKindsMax = 10_000

/** Counters for one entity type. */
export interface EntityCounters {
  activated: number
  passivated: number
  /** Passivations made to free capacity. */
  evicted: number
  /** Entities that failed permanently. */
  failed: number
  /** Activations rejected at the limit. */
  refusedFull: number
  /** Activations rejected during a cooldown. */
  refusedCooling: number
}

export class EntityType {
  readonly definition: ActorDefinition
  rules: EntityRules
  /** Active or activating entities, in all threads. */
  resident = 0
  readonly tally: EntityCounters = {
    activated: 0,
    passivated: 0,
    evicted: 0,
    failed: 0,
    refusedFull: 0,
    refusedCooling: 0,
  }

  constructor(definition: ActorDefinition, rules: EntityRules) {
    this.definition = definition
    this.rules = rules
  }
}

export class EntityTypeRegistry {
  readonly residentMax: number
  readonly #kinds = new Map<string, EntityType>()
  #resident = 0
  /** Set while the node has no memory for more entities. */
  isMemoryFull = false
  /** How often an activation has found the memory full. */
  memoryRefusals = 0
  onActivation: () => void = () => {}

  /** @throws {Fault} `entity-invalid` */
  constructor(residentMax: number = nodeResidentMaxDefault) {
    this.residentMax = checkResidentMax('all definitions', residentMax)
  }

  kinds(): IterableIterator<EntityType> {
    return this.#kinds.values()
  }

  /** Active or activating entities of all types. */
  get resident(): number {
    return this.#resident
  }

  has(definition: string): boolean {
    return this.#kinds.has(definition)
  }

  /**
   * Registers an entity type. Any options given replace the previous ones.
   * @throws {Fault} `entity-invalid` `entity-taken`
   */
  define(definition: ActorDefinition, options: EntityOptions | undefined): EntityType {
    const { name } = definition
    const known = this.#kinds.get(name)
    if (known !== undefined && known.definition !== definition) throw taken(name)
    if (known === undefined) {
      if (this.#kinds.size >= entityKindsMax) throw kindsFull(name, this.#kinds.size)
      const kind = new EntityType(definition, readEntityOptions(name, options ?? {}))
      this.#kinds.set(name, kind)
      return kind
    }
    if (options !== undefined) known.rules = readEntityOptions(name, options)
    return known
  }

  get names(): string[] {
    return [...this.#kinds.keys()]
  }

  /** Returns the entity type of a path, if any. */
  find(path: string): EntityType | undefined {
    const cut = path.indexOf('/')
    const kind = cut < 0 ? undefined : this.#kinds.get(path.slice(0, cut))
    if (kind === undefined || path.length > pathBytesMax) return undefined
    return decodeKey(path.slice(cut + 1)) === undefined ? undefined : kind
  }

  get(name: string): EntityType | undefined {
    return this.#kinds.get(name)
  }

  /** @param falling passivations in progress, for this type and in total */
  checkCapacity(
    kind: EntityType,
    falling: { readonly ofKind: number; readonly ofAll: number } = { ofKind: 0, ofAll: 0 },
  ): ReturnType<typeof checkCapacity> | 'memory-full' {
    if (this.isMemoryFull) {
      this.memoryRefusals++
      return 'memory-full'
    }
    return checkCapacity({
      resident: kind.resident - falling.ofKind,
      residentMax: kind.rules.residentMax,
      nodeResident: this.#resident - falling.ofAll,
      nodeResidentMax: this.residentMax,
    })
  }

  /** Adjusts the activation counts. */
  add(kind: EntityType, by: 1 | -1): void {
    kind.resident += by
    this.#resident += by
    if (by > 0) this.onActivation()
  }

  /** Counts an exit by cause. */
  ended({ tally }: EntityType, exit: Exit): void {
    if (exit.cause === 'superseded') tally.passivated++
    else if (exit.cause === 'failed') tally.failed++
  }
}

/** The entity key, which is passed to the state factory. */
export function keyOf(path: string): string {
  const segment = path.slice(path.indexOf('/') + 1)
  return decodeKey(segment) ?? segment
}

function taken(name: string): Fault {
  return new Fault(
    'entity-taken',
    `Cannot register entities of "${name}": another definition of that name is already registered`,
    {
      hint: 'Give one of the two definitions another name. If a bundler or a hot reload evaluates one module twice, see docs/integrate/embedding.md.',
    },
  )
}

function kindsFull(name: string, count: number): Fault {
  return new Fault(
    'entity-invalid',
    `Cannot register entities of "${name}": the node has ${count} of ${entityKindsMax} entity definitions`,
    { hint: 'Use one definition for many keys.' },
  )
}

export interface CapacityInput {
  /** Active or activating entities of this type. */
  readonly resident: number
  readonly residentMax: number
  /** The same across all types. */
  readonly nodeResident: number
  readonly nodeResidentMax: number
}

/** `kind-full` requires evicting an entity of the same type, `node-full` one of any type. */
export function checkCapacity(facts: CapacityInput): 'room' | 'kind-full' | 'node-full' {
  if (facts.resident >= facts.residentMax) return 'kind-full'
  return facts.nodeResident >= facts.nodeResidentMax ? 'node-full' : 'room'
}
