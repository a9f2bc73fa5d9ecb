// Starts a projection: claims its name, then resumes from its checkpoint or starts from scratch.
import { beyondTip, checkClusterStart, isTruncated, positionOf } from './position.ts'
import { Fold } from './fold.ts'
import { Projection } from './projection.ts'
import { CheckpointStore } from './checkpoint-store.ts'
import { compileFilter } from './event-filter.ts'
import { upcastOf } from './recorded-event.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AnyProjectionSpec } from './projection-spec.ts'
import type { Progress, CheckpointContext } from './checkpoint-store.ts'
import { prefersPositions } from './cluster-reader.ts'

/**
 * Claims and loads the checkpoint, or writes the first one.
 * @throws {Fault} `position-invalid` `filter-invalid` `projection-outdated`, and those of the journal
 */
export async function startProjection<S>(
  context: CheckpointContext,
  spec: AnyProjectionSpec,
  declaredScope?: AnyProjectionSpec['scope'],
): Promise<Projection<S>> {
  const attempt = `start the projection "${spec.name}"`
  const filter = compileFilter(spec, attempt)
  if (filter.withoutEvents !== undefined) throw filter.withoutEvents
  const upcast = spec.upcast ?? upcastOf(spec.definition)
  if (spec.scope === 'cluster') checkClusterStart(spec.from, attempt)
  if (context.journal.refreshTip !== undefined) await context.journal.refreshTip()
  const first = positionOf(spec.from ?? 'start', context.journal.tip, attempt)
  const record = new CheckpointStore(context, spec.name, spec.version ?? 1)
  const options = { context, record, handlers: spec.on, filter, upcast }
  try {
    const stored = await record.claim()
    const isCluster = spec.scope === 'cluster' && (stored?.actors !== undefined || !prefersPositions(context))
    // A change of scope rebuilds the projection.
    const known = (stored?.actors !== undefined) === isCluster ? stored : undefined
    if (isCluster && declaredScope === undefined && known !== stored) throw scopeUndeclared(attempt)
    // Another node may have written the checkpoint just now.
    if (context.journal.refreshTip !== undefined) await context.journal.refreshTip()
    const { tip } = context.journal
    if (!isCluster && known !== undefined && known.next > tip) throw beyondTip(known.next, tip, attempt)
    const fold = new Fold(options, known ?? newProgress(first, spec, isCluster))
    if (known === undefined) await record.write(fold.pack())
    const truncated = !isCluster && (await isTruncated(context.journal, fold.progress.next))
    return new Projection<S>(options, spec, { fold, truncated })
  } catch (fault) {
    record.release()
    throw fault
  }
}

function newProgress(next: number, spec: AnyProjectionSpec, hasCursors: boolean): Progress {
  const progress = { next, index: 0, state: spec.state(), applied: 0, skipped: 0 }
  return hasCursors ? { ...progress, actors: new Map() } : progress
}

/** A rebuild repeats whatever the handlers do beside changing the state, so a default must not cause one. */
function scopeUndeclared(attempt: string): Fault {
  return new Fault(
    'projection-invalid',
    `Cannot ${attempt}: its checkpoint has only the events of this node`,
    {
      hint: "Set scope: 'cluster' to rebuild it from the events of all nodes, or scope: 'node' to go on.",
    },
  )
}
