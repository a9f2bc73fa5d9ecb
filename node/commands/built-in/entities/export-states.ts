// export: writes the current states of a type's entities as JSON Lines.
import { removedFields, shapeOf } from '../../../../runtime/durable/state/state-fields.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isRef } from '../../../../runtime/messaging/ref.ts'
import { toExactJson } from '../../../../transports/codec/exact-json.ts'
import { defineCommand } from '../../framework/define.ts'
import { option, text } from '../../framework/parameters.ts'
import { marksOf } from './state-marks.ts'
import type { StateMarks } from './state-marks.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Command } from '../../framework/define.ts'
import type { EntityChange } from '../../../features/changes/entity-changes.ts'
import type { DurableTimer } from '../../../../runtime/durable/delivery-state.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { WalkedEntity } from '../../../features/changes/change-calls.ts'

export const exportStates: Command<
  { readonly type: string; readonly after: string | undefined; readonly since: string | undefined },
  EntityChange
> = defineCommand({
  name: 'export',
  summary: "Write the current state of each of a type's entities as a line of JSON.",
  details:
    'A line also has the entity\'s timers, except with --since. It activates no entity. It is no snapshot: each state is read when its turn comes. Dates, maps, sets and bytes are written as over HTTP, such as {"$date":"…"}. An entity that cannot be read ends it with a fault. ' +
    'With --since, a line {"reset":true} says that every entity follows, a deletion has "deleted":true, and ' +
    'the last line has the "position" for the next --since.',
  role: 'operate',
  parameters: {
    type: text('entity type'),
    after: option(text('continue after the entity with this key')),
    since: option(text('write only the changes since this position, or "start", and then the next position')),
  },
  examples: ['export account', 'export account --after ada'],
  answers: 'stream',
  view: { print: (record) => JSON.stringify(record) },
  async *run({ type, after, since }, { node, signal }) {
    if (since !== undefined) {
      if (after !== undefined)
        throw new Fault('option-invalid', 'Cannot export with both --after and --since', {
          hint: 'Remove one of them.',
        })
      for await (const change of node.queries.changes(type, since)) {
        signal.throwIfAborted()
        yield 'state' in change ? lineOf(node.entityManager.register.get(type)?.definition, change) : change
      }
      return
    }
    const request = {
      type,
      withStates: true,
      withTimers: true,
      after: after === undefined ? undefined : entityPath({ name: type }, after),
    }
    for await (const { entities } of node.queries.walk(request)) {
      signal.throwIfAborted()
      for (const entity of entities) yield exportedLine(node, type, entity)
    }
  },
})

/** @throws {Fault} the entity's, if it could not be read */
export function exportedLine({ entityManager }: CommandNode, type: string, entity: WalkedEntity): StateLine {
  const { key, version, state, timers = [], erasedAtMs, fault } = entity
  if (fault !== undefined) throw Fault.from(fault)
  return {
    ...lineOf(entityManager.register.get(type)?.definition, { key, version, state }),
    ...(timers.length > 0 && { timers: timers.map(timerJson) }),
    ...(erasedAtMs !== undefined && { erasedAtMs }),
  }
}

interface StateLine extends StateMarks {
  readonly key: string
  readonly version?: number | undefined
  readonly state: unknown
  /** The fields of `state()` that a handler has deleted, which `import` would otherwise bring back. */
  readonly removed?: readonly string[]
}

function lineOf(definition: ActorDefinition | undefined, { key, version, state }: StateLine): StateLine {
  const isOwn = definition?.keepsState === true && definition.version === version
  const removed = isOwn ? (removedFields(state, shapeOf(definition.spec.state?.(key))) ?? []) : []
  return {
    key,
    ...(version !== undefined && { version }),
    state: toExactJson(state, isRef),
    ...(removed.length > 0 && { removed }),
    ...marksOf(state),
  }
}

function timerJson({ key, name, payload, dueMs, periodMs, catchUp }: DurableTimer): object {
  return {
    key,
    name,
    ...(payload !== undefined && { payload: toExactJson(payload, isRef) }),
    dueMs,
    ...(periodMs !== undefined && { periodMs }),
    ...(catchUp !== 'once' && { catchUp }),
  }
}
