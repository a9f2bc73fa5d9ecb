// Runs a stage of the loop as an actor. Every node has each stage; they work on the node that hosts the store.
import { Fault, appSettings, defineActor } from 'troupe'
import { serviceOf } from './service.ts'
import type { Definition } from 'troupe'
import type { Config } from './config.ts'
import type { Service } from './service.ts'

export interface Stage {
  run(nowMs: number): Promise<void>
}

/** A stage takes no instructions by message: it reads its work from the store. */
export function defineStage(
  name: string,
  create: (service: Service) => Stage,
): Definition<[], { stage?: Stage }> {
  return defineActor(`healing-${name}`, {
    state: (): { stage?: Stage } => ({}),
    started: (self) => self.every(appSettings<Config>(self, 'healing').config.intervalMs, 'tick'),
    on: {
      async tick(self): Promise<void> {
        const service = serviceOf(self)
        if (service === undefined) return
        self.state.stage ??= create(service)
        try {
          await self.state.stage.run(self.now())
        } catch (error) {
          if (!Fault.is(error)) throw error
          service.warn(`The ${name} will retry`, error.message)
        }
      },
    },
  })
}
