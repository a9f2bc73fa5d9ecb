// Stores the imported state of a key that has never had a record, without activating the entity.
//
// The claim is enough: a message that arrives meanwhile activates the entity, whose recovery waits for this record.
import { importCause } from '../../../../runtime/durable/state/import-state.ts'
import { hasStartOrStopCode } from '../../../hosting/visits/visit-policy.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { ImportLine } from './import-lines.ts'

/** @returns the lines that are durable. The others, and their faults, are left to `$import`. */
export async function importUnused(
  host: Host,
  definition: ActorDefinition,
  lines: readonly ImportLine[],
): Promise<Set<ImportLine>> {
  const stored = new Set<ImportLine>()
  if (host.durability?.journal.claimUnused === undefined || hasStartOrStopCode(definition)) return stored
  const { journal, codec, indexer } = host.durability
  await journal.whenIndexed?.()
  const { promise, resolve } = Promise.withResolvers<Set<ImportLine>>()
  const atMs = host.clock.wall()
  let pending = 0
  for (const line of lines) {
    const { path: id, fields } = line
    // Only an activation finds out whether a tenant was erased.
    if (line.hasTimers || host.tenancy?.tenantAt(id) !== undefined) continue
    const epoch = journal.claimUnused?.(id)?.epoch
    if (epoch === undefined) continue
    const body = codec.withCause?.(line.body, importCause) ?? line.body
    pending++
    journal.append({ id, epoch, seq: 1, kind: 'whole', atMs, body, tags: [], keepFrom: 1 }, (fault) => {
      journal.release(id, epoch)
      if (fault === undefined) stored.add(line)
      if (fault === undefined && fields !== undefined) indexer?.update([id, 1, fields], definition.version)
      if (--pending === 0) resolve(stored)
    })
  }
  return pending === 0 ? stored : await promise
}
