// Finds a durable child of an entity that older code may be unable to read.
// Records do not name their definition, so a child cannot be converted, and is judged by its versions and event names.
import { versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { headsBelow } from '../../journal/heads-below.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Commit } from '../../../runtime/contracts/commit.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'

const recordsAtOnce = 64

export interface ChildCheck {
  readonly durability: Durability | undefined
  readonly facts: ClusterFacts
  /** Those of this node. */
  readonly definitions: readonly ActorDefinition[]
  /** The destination's definitions, as `name@version`. */
  readonly hosts: readonly string[]
  readonly shards: readonly number[]
  readonly types: readonly string[]
}

/** Only reads, so the entities may be running. @returns the reason to refuse a rollback, if there is one */
export async function checkChildren(check: ChildCheck): Promise<Fault | undefined> {
  const { durability, facts, definitions, hosts, types } = check
  if (durability === undefined) return undefined
  const shards = new Set(check.shards)
  const changed = definitions.filter(({ name, version, isDurable }) => {
    const older = versionIn(hosts, name)
    return isDurable && older > 0 && older < version
  })
  const highest = Math.max(1, ...definitions.map(({ version }) => version))
  const isNewer = ({ state, events = [] }: Commit): boolean => {
    const written = state?.version ?? 0
    return (
      written > highest ||
      changed.some(
        ({ name, version, events: known }) =>
          (written > versionIn(hosts, name) && written <= version) ||
          events.some(([event]) => known.has(event)),
      )
    )
  }
  for (const type of types) {
    for await (const { id, isEnded } of headsBelow(durability.journal, `${type}/`)) {
      const entity = id.split('/', 2).join('/')
      if (isEnded || id === entity || id.includes('/keys$') || facts.under(id) !== undefined) continue
      if (shards.has(facts.shardOf(entity)?.shard ?? -1) && (await recoveryReads(durability, id, isNewer)))
        return childIsNewer(id)
    }
  }
  return undefined
}

/** Whether a commit that a recovery would read matches. */
async function recoveryReads(
  { journal, codec }: Durability,
  id: string,
  matches: (commit: Commit) => boolean,
): Promise<boolean> {
  let isFound = false
  for (let from = 1; ;) {
    const records = await journal.read(id, from, recordsAtOnce)
    for (const { kind, body } of records)
      isFound = kind !== 'end' && ((kind === 'commit' && isFound) || matches(codec.decode(body)))
    // Pages overlap, because a snapshot has the sequence number of the commit before it.
    const last = records.at(-1)?.seq ?? from
    if (last <= from) return isFound
    from = last
  }
}

function childIsNewer(id: string): Fault {
  return new Fault(
    'downgrade-failed',
    `Cannot downgrade "${id}": it is a durable child with records that may need the newer code, and children are not converted`,
    { hint: 'Keep the newer code running, and deploy the fix as a higher version.' },
  )
}
