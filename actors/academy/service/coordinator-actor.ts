// The supervised actor that owns the coordinator. Every node has one, and that of the store's node is at work.
//
// The coordinator lives exactly as long as one incarnation of this actor. The next incarnation rebuilds it from the store
// and the avatars' stored timers, as another node does after a failover.
import { Fault, appSettings, defineActor, isOutage } from 'troupe'
import type { Self } from 'troupe'
import type { Config } from '../config.ts'

export const coordinatorsPath = 'academy/coordinator'
const followEveryMs = 250

/** The part of the node's service that the actor drives. */
export interface CoordinatorSeat {
  /** Opens or closes the coordinator, so that it runs exactly where the store does. */
  followStore(): Promise<unknown>
  closeCoordinator(): void
  readonly coordinator: unknown
}

/** By the app's configuration, which is the one object that a node's app and its actors share. */
export const seats: WeakMap<Config, CoordinatorSeat> = new WeakMap()
/** Has a configuration while its node's actor is running. */
export const supervised: WeakSet<Config> = new WeakSet()

function configOf(self: Pick<Self, 'ref'>): Config {
  return appSettings<Config>(self, 'academy').config
}

export const coordinatorActor = defineActor('academy-coordinator', {
  moves: false,
  internal: ['follow'],
  readOnly: ['status'],
  resources: {
    seat(self): Disposable {
      const config = configOf(self)
      supervised.add(config)
      return {
        [Symbol.dispose]() {
          supervised.delete(config)
          seats.get(config)?.closeCoordinator()
        },
      }
    },
  },
  started: (self) => self.after(0, 'follow'),
  on: {
    async follow(self) {
      try {
        await seats.get(configOf(self))?.followStore()
      } catch (error) {
        // An outage ends by itself. Anything else is left to the supervisor.
        if (!Fault.is(error)) throw error
        const { message } = error
        if (!isOutage(error)) self.log.warn(`Cannot start the coordinator: ${message}`)
      }
      self.after(followEveryMs, 'follow')
    },
    status: (self) => ({ isAtWork: seats.get(configOf(self))?.coordinator !== undefined }),
  },
})
