// Rebuilds an actor's historical state from the journal without affecting the running actor.
import { decodeKey } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { rebuildState } from '../../../../runtime/durable/state/replay.ts'
import { stateRecords } from './state-records.ts'
import { recordUnknown } from './show.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { StoredActor } from '../../../../runtime/durable/state/replay.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'
import type { CommandNode, ThreadContext } from '../../framework/context.ts'

/**
 * Finds the definition from an explicit name, the running actor, or the first segment of an entity path.
 * @throws {Fault} `definition-unknown` `argument-missing`
 */
export function replayTarget(
  local: ThreadContext & Partial<Pick<CommandNode, 'coordinator'>>,
  id: string,
  name: string | undefined,
  attempt: string,
): StoredActor {
  const cell = local.runtime.cellAt(id)
  const [family = '', ...rest] = id.split('/')
  const key = rest.join('/')
  const entity = key === '' ? undefined : local.definitions.find(family)
  // A root may be in another thread, or on its way there.
  const root = local.coordinator?.directory.homes.get(id)?.order
  const running = cell?.definition ?? (root && local.definitions.find(root.definition))
  const definition = name === undefined ? (running ?? entity) : local.definitions.get(name)
  const args = cell?.args ?? root?.args ?? (definition === entity ? [decodeKey(key) ?? key] : [])
  if (definition !== undefined) return { id, definition, fresh: () => freshState(id, definition, args) }
  throw new Fault(
    'argument-missing',
    `Cannot ${attempt}: the actor is not running in this thread and DEFINITION is missing`,
    {
      hint: 'Pass --definition; "definitions" lists the choices.',
    },
  )
}

/** @throws {Fault} `record-unknown`, and those of `rebuildState` */
export async function stateAtRecord(
  journalAdmin: JournalAdminContext,
  actor: StoredActor,
  at: number,
): Promise<unknown> {
  const { state } = await rebuildState(actor, journalAdmin.codec, async (_from, take) => {
    let [hasStart, seq] = [false, 0]
    for await (const record of stateRecords(journalAdmin, actor.id)) {
      if (record.seq > at) break
      hasStart ||= record.seq === 1 || record.kind !== 'commit'
      seq = record.seq
      take(record)
    }
    if (!hasStart || seq !== at) throw await recordUnknown(journalAdmin, actor.id, at)
  })
  return state
}

/** @throws {Fault} `start-failed` the state factory threw */
function freshState(id: string, definition: ActorDefinition, args: readonly unknown[]): unknown {
  try {
    return definition.spec.state?.(...args)
  } catch (error) {
    throw Fault.wrap(error, 'start-failed', `Cannot rebuild the state of "${escapeText(id, 120)}"`)
  }
}
