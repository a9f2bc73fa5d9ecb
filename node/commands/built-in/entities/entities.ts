// entities: lists entity types with their activation statistics.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { sumCounts } from '../../../hosting/threads/message-counters.ts'
import { withTimeout } from '../../../../runtime/time/timeout.ts'
import { activationStats } from '../../../hosting/entities/entity-view.ts'
import { acrossNodes } from '../../framework/parameters.ts'
import { locatedAt } from '../../framework/dispatch/location.ts'
import { defineCommand } from '../../framework/define.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { EntityCounters, EntityType } from '../../../hosting/entities/entity-types.ts'
import type { ActivationStats } from '../../../hosting/entities/entity-view.ts'
import type { Located, NodeResult } from '../../framework/dispatch/location.ts'
import type { Command } from '../../framework/define.ts'

export interface EntitiesInput {
  readonly node: string | undefined
}

/** One entity definition. */
export interface EntityLine extends Located, Readonly<EntityCounters> {
  readonly definition: string
  /** Active or activating, across all threads. */
  readonly resident: number
  readonly residentMax: number
  readonly idleMs: number
  /** Skipped passivations by reason. */
  readonly keptAwake: Readonly<Record<string, number>>
}

export interface EntityList {
  readonly entities: readonly EntityLine[]
  readonly resident: number
  readonly residentMax: number
  /** Offers waiting for activation capacity. */
  readonly waiting: number
}

/** Timeout for a thread's entity statistics. */
const statsTimeoutMs = 500

export const entities: Command<EntitiesInput, EntityList> = defineCommand({
  name: 'entities',
  summary: 'List entity types with their active, activated and passivated counts.',
  details:
    'Reasons for skipping passivation are summed over all sweeps, excluding threads that do not respond.',
  risk: 'low',
  role: 'view',
  parameters: { node: acrossNodes('this one') },
  examples: ['entities', 'entities --node all'],
  across: { unasked: () => 'own', merge: entitiesOfNodes },
  view: async () => (await import('./entities.view.ts')).entities,
  async run(_input, { node }) {
    const { register, waiting } = node.entityManager
    const stats = await entityStats(node)
    const lines = [...register.kinds()].map((kind) => lineOf(kind, stats))
    return {
      entities: lines.toSorted((a, b) => (a.definition < b.definition ? -1 : 1)),
      resident: register.resident,
      residentMax: register.residentMax,
      waiting: waiting.count,
    }
  },
})

function entitiesOfNodes(parts: readonly NodeResult<EntityList>[]): EntityList {
  const sum = (of: (list: EntityList) => number): number =>
    parts.reduce((total, { data }) => total + of(data), 0)
  return {
    entities: parts.flatMap(({ data, node }) => data.entities.map((line) => locatedAt(line, node))),
    resident: sum(({ resident }) => resident),
    residentMax: sum(({ residentMax }) => residentMax),
    waiting: sum(({ waiting }) => waiting),
  }
}

async function entityStats({
  coordinator,
  runtime,
  entityManager,
}: CommandNode): Promise<readonly ActivationStats[]> {
  if (coordinator === undefined) return [...entityManager.activations.lrus()].map(activationStats)
  const threads = [0, ...coordinator.workerPool.serving.map(({ id }) => id)]
  const answers = await Promise.all(
    threads.map(async (thread) => {
      try {
        return await withTimeout(
          runtime.host,
          statsTimeoutMs,
          coordinator.call(thread, 'activation-stats', null),
        )
      } catch (error) {
        if (Fault.is(error)) return []
        throw error
      }
    }),
  )
  return answers.flat()
}

function lineOf(
  { definition, rules, resident, tally }: EntityType,
  stats: readonly ActivationStats[],
): EntityLine {
  const own = stats.filter(({ name }) => name === definition.name)
  const revived = own.reduce((sum, lru) => sum + lru.revived, 0)
  return {
    definition: definition.name,
    resident,
    residentMax: rules.residentMax,
    idleMs: rules.idleMs,
    ...tally,
    // Only the hosting thread counts entities that were reactivated immediately after passivation.
    activated: tally.activated + revived,
    passivated: tally.passivated + revived,
    keptAwake: sumCounts(own.map(({ kept }) => kept)),
  }
}
