// Gives internal members the names by which the tests of earlier releases read them. Only those tests load it.
import { EntityManager } from '../../../node/entities/entity-manager.ts'
import { Durable } from '../../../runtime/durable/durable.ts'

const renamed = [
  [Durable, 'duties', 'deliveryState'],
  [EntityManager, 'residents', 'activations'],
] as const

for (const [{ prototype }, former, name] of renamed)
  Object.defineProperty(prototype, former, {
    get() {
      return this[name]
    },
  })
