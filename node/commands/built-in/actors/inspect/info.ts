// info: describes one actor.
import { actorAt } from '../../../framework/dispatch/actor-lookup.ts'
import { entityView } from '../../../../hosting/entities/entity-view.ts'
import { path } from '../../../framework/parameters.ts'
import { placedAt } from '../../../framework/dispatch/location.ts'
import { defineCommand } from '../../../framework/define.ts'
import { passivatedView } from '../../../framework/dispatch/stored-entity.ts'
import type { ShownActor, StoredEntity } from '../../../framework/dispatch/stored-entity.ts'
import type { Overflow } from '../../../../../runtime/definitions/actor.ts'
import type { DurableContext } from '../../../../../runtime/durable/durable-context.ts'
import type { RestartType } from '../../../../../runtime/definitions/supervision.ts'
import type { EntityView } from '../../../../hosting/entities/entity-view.ts'
import type { Placed } from '../../../framework/dispatch/location.ts'
import type { Command } from '../../../framework/define.ts'

export interface InfoInput {
  readonly actor: string
}

export interface Info extends ShownActor, Placed {
  /** Empty for a root. */
  readonly parent: string
  readonly messages: readonly string[]
  readonly behaviours: readonly string[]
  readonly restart: RestartType
  readonly significant: boolean
  /** Null means no limit. */
  readonly shutdownMs: number | null
  readonly messagesMax: number
  readonly overflow: Overflow
  readonly timers: number
  /** Watchers, including those that are not actors. */
  readonly watchers: number
  /** Actors that it watches. */
  readonly watching: number
  /** Uptime of this incarnation; null if its start is no longer in the event log. */
  readonly upMs: number | null
  /** Null unless the actor is an entity. */
  readonly entity: EntityView | null
  /** Null unless the actor is durable and has started. */
  readonly journal: JournalView | null
}

/** What a durable actor has in the journal. */
export interface JournalView {
  /** Number of the last record. */
  readonly seq: number
  /** 0 for a passivated entity, which holds no claim on its records. */
  readonly epoch: number
  /** Unacknowledged outgoing reliable messages. */
  readonly letters: number
  readonly durableTimers: number
}

export const info: Command<InfoInput, Info> = defineCommand({
  name: 'info',
  summary: "Show an actor's definition, messages, options and counters.",
  risk: 'low',
  role: 'view',
  parameters: {
    actor: path("actor path, or an app's name for an actor, such as that of a node or an avatar"),
  },
  examples: ['info clicks'],
  runsIn: 'threads',
  where: ({ actor }) => ({
    in: 'home',
    path: actor,
    placed: ({ data, ...location }) => placedAt(data, location),
    stored: storedInfo,
  }),
  view: async () => (await import('./info.view.ts')).info,
  run({ actor }, { local }) {
    const cell = actorAt(local, actor)
    const { definition, spec, extrasIfAny: rare, host } = cell
    const begunMs = local.operator.begunMs(cell)
    const nowMs = host.clock.wall() - local.runtime.startedAtWallMs
    return {
      ...local.operator.describe(cell),
      parent: cell.parent?.path ?? '',
      messages: definition.messages(),
      behaviours: [...definition.behaviours.keys()],
      restart: spec.restart,
      significant: spec.significant,
      shutdownMs: spec.shutdownMs === Infinity ? null : spec.shutdownMs,
      messagesMax: definition.messagesMax,
      overflow: definition.overflow,
      timers: rare?.timers?.size ?? 0,
      watchers: rare?.watchers?.size ?? 0,
      watching: rare?.watching?.size ?? 0,
      journal: journalOf(rare?.durable),
      upMs: begunMs === undefined ? null : Math.max(0, nowMs - begunMs),
      entity: entityView(cell),
    }
  },
})

function storedInfo(entity: StoredEntity): Info {
  const { definition, deliveryState, idleMs, version: seq } = entity
  return {
    ...passivatedView(entity),
    parent: '',
    messages: definition.messages(),
    behaviours: [...definition.behaviours.keys()],
    restart: 'transient',
    significant: false,
    shutdownMs: null,
    messagesMax: definition.messagesMax,
    overflow: definition.overflow,
    timers: 0,
    watchers: 0,
    watching: 0,
    journal: { seq, epoch: 0, letters: deliveryState.unackedCount, durableTimers: deliveryState.timers.size },
    upMs: null,
    entity: { idleMs, keptAwakeBy: null },
  }
}

function journalOf(durable: DurableContext | undefined): JournalView | null {
  if (durable === undefined) return null
  const { seq, epoch, deliveryState } = durable
  return { seq, epoch, letters: deliveryState.unackedCount, durableTimers: deliveryState.timers.size }
}
