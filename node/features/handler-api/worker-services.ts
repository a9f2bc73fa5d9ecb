// Forwards the node requests of a worker's handlers to the main thread.
import { Fault } from '../../../runtime/faults/fault.ts'
import { tolerateUncaught } from '../../platform/stray-errors.ts'
import { LifecycleFeed } from './lifecycle-feed.ts'
import { drainMicrotasks } from '../../platform/drain-microtasks.ts'
import { openRoom } from '../rooms/room.ts'
import { hangMonitorOf } from '../../hosting/entities/hang-monitor.ts'
import { ListedTypes } from '../../hosting/entities/listed-types.ts'
import { WithheldWork } from '../../hosting/thread-recovery/withheld-work.ts'
import { createRoundTrip } from '../../../transports/codec/round-trip.ts'
import type { Suspicions } from '../../hosting/thread-recovery/withheld-work.ts'
import type { NodeRequest, NodeServices } from '../../../runtime/contracts/node-services.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { Endpoint } from '../../hosting/threads/endpoint.ts'

export class WorkerServices implements NodeServices {
  readonly openRoom: NodeServices['openRoom'] = openRoom
  readonly tolerate: NodeServices['tolerate'] = tolerateUncaught
  readonly drainMicrotasks: NodeServices['drainMicrotasks'] = drainMicrotasks
  readonly roundTrip: NodeServices['roundTrip']
  readonly hangs: NodeServices['hangs']
  readonly withheld: WithheldWork
  readonly #endpoint: Endpoint
  readonly #definitions: Definitions
  readonly #feed: LifecycleFeed
  readonly #listedTypes: ListedTypes
  readonly #entityTypes = new WeakSet<ActorDefinition>()

  constructor(endpoint: Endpoint, definitions: Definitions) {
    this.#endpoint = endpoint
    this.roundTrip = createRoundTrip(endpoint.runtime.host)
    this.hangs = hangMonitorOf(endpoint.runtime.host)
    this.withheld = new WithheldWork((method, attempt) => endpoint.control(0, method, attempt))
    this.#definitions = definitions
    this.#listedTypes = new ListedTypes(definitions)
    this.#feed = new LifecycleFeed(
      endpoint.runtime,
      (notices) => void this.#notify({ type: 'lifecycle', notices }),
    )
  }

  findDefinition(name: string): ActorDefinition | undefined {
    return this.#definitions.find(name)
  }

  findEntityType(path: string): ActorDefinition | undefined {
    return path.includes('/') ? this.#definitions.find(path.slice(0, path.indexOf('/'))) : undefined
  }

  /** The registration precedes the entity's lookup on the same link. */
  registerEntity(definition: ActorDefinition, use: 'ref' | 'query'): void {
    if (use === 'ref') this.#listedTypes.check(definition)
    if (this.#entityTypes.has(definition)) return
    this.#entityTypes.add(definition)
    void this.#notify({ type: 'entities', definition: definition.name })
  }

  async call(request: NodeRequest): Promise<unknown> {
    if (request.type !== 'spawn' || typeof request.definition === 'string')
      return await this.#endpoint.call(0, 'node-request', request)
    return await this.call({ ...request, definition: this.#definitions.get(request.definition.name).name })
  }

  handleNotification(method: string, input: unknown): void {
    if (method === 'lifecycle-feed') this.#feed.setEnabled(input === true)
    else if (method === 'listed-types') this.#listedTypes.enforce(input as string[])
    else if (method === 'suspicions') this.withheld.suspicions = input as Suspicions
  }

  async #notify(request: NodeRequest): Promise<void> {
    try {
      await this.call(request)
    } catch (error) {
      const { message, hint } = Fault.wrap(error, 'call-failed', 'Cannot reach the main thread')
      this.#endpoint.runtime.guardian.self?.log.error(message, { request: request.type, hint })
    }
  }
}
