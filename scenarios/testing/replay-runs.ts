// Replays the stored runs of a workflow against its current code.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bodyOfWorkflow } from '../../node/features/workflows/workflow.ts'
import { compiled } from '../../runtime/definitions/definition.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { entityKeyOf, readEntity, storedEntity, walkHeads } from '../../node/journal/walk.ts'
import { replayFault } from '../../node/features/workflows/replay/check-replay.ts'
import { startNode } from '../../node/start-node.ts'
import { workflowInvalid } from '../../node/features/workflows/faults.ts'
import type { Definition } from '../../runtime/definitions/actor.ts'
import type { History } from '../../node/features/workflows/history/history.ts'

export interface ReplayedRuns {
  readonly replayed: number
  /** The runs that this code would pause, or would have paused if they had not ended. */
  readonly failures: readonly { readonly key: string; readonly fault: Fault }[]
}

/**
 * Replays every run of a workflow that is in a file of `journal export`. No step runs.
 * @throws {Fault} `workflow-invalid` `workflow-unknown` the file has no such run, and those of `journal import`
 */
export async function replayRuns(workflow: Pick<Definition, 'name'>, file: string): Promise<ReplayedRuns> {
  const definition = compiled(workflow)
  const body = bodyOfWorkflow(definition)
  await using cleanup = new AsyncDisposableStack()
  const journal = cleanup.use(await mkdtempDisposable(join(tmpdir(), 'troupe-replay-'))).path
  const node = cleanup.use(await startNode({ journal, log: false }))
  const { durability, clock } = node.runtime.host
  if (body === undefined || durability === undefined)
    throw workflowInvalid(`"${definition.name}" is not a workflow`)
  await node.apps.call('journal import', { file })
  const { codec } = durability
  const copy = <T>(value: T): T =>
    codec.decode(codec.encode({ events: [['', value, 1]] }, 'copy a value').slice()).events?.[0]?.[1] as T
  const failures: ReplayedRuns['failures'][number][] = []
  let replayed = 0
  for await (const heads of walkHeads(durability.journal, `${definition.name}/`))
    for (const { id } of heads) {
      const key = entityKeyOf(id)
      if (key === undefined) continue
      const replay = await readEntity(durability, storedEntity(definition, id))
      if (!replay.hasData) continue
      replayed++
      const fault = await replayFault(body, { path: id, history: replay.state as History, copy }, clock)
      if (fault !== undefined) failures.push({ key, fault })
    }
  if (replayed > 0) return { replayed, failures }
  throw new Fault('workflow-unknown', `Cannot replay "${definition.name}": "${file}" has none of its runs`, {
    hint: 'Export a journal that has runs of this workflow.',
  })
}
