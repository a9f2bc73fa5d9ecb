// Fetches a durable root's latest records before it starts on a different node.
import { Fault } from '../../runtime/fault.ts'
import { nameTaken } from '../threads/homes.ts'
import { threadEpochs } from '../threads/beyond.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Call } from './newest.ts'
import type { Definitions } from '../definitions.ts'
import type { Mirrors } from './mirrors.ts'
import type { SpawnOrder } from '../threads/spawn-order.ts'

/** Attempts to find a source and fetch from it. */
export const inheritTriesMax = 3

/** The cluster services needed to fetch records. */
export interface InheritanceGround {
  /** Undefined on a node without a journal. */
  readonly mirrors: Mirrors | undefined
  readonly facts: ClusterFacts
  /** This node's number. */
  readonly member: number
  readonly call: Call
}

export interface InheritanceParts {
  readonly definitions: Definitions
  readonly claims: {
    /** @returns the home epoch, scaled to thread epochs */
    claim(order: Omit<SpawnOrder, 'epoch'>): Promise<number>
    release(top: string, epoch: number): void
  }
}

/**
 * Claims a root's name and, if it is durable, fetches its records. It is not reported as in sync before then.
 * @returns the claimed epoch
 * @throws {Fault} `name-taken` and other claim faults · `records-unreachable` newer records cannot be fetched
 */
export async function inherit(
  order: Omit<SpawnOrder, 'epoch'>,
  ground: InheritanceGround,
  { definitions, claims }: InheritanceParts,
): Promise<number> {
  const { mirrors } = ground
  const { path: top, definition } = order
  if (mirrors === undefined || definitions.find(definition)?.isDurable !== true)
    return await claims.claim(order)
  // A concurrent local spawn is in progress.
  if (mirrors.legacies.isComing(top)) throw nameTaken(top)
  return await expecting(top, mirrors, async () => {
    const epoch = await claims.claim(order)
    try {
      await bringNewest(top, ground, mirrors)
    } catch (fault) {
      claims.release(top, epoch / threadEpochs)
      throw fault
    }
    return epoch
  })
}

/**
 * Fetches the latest records of a root that this node already owns.
 * @throws {Fault} `records-unreachable`
 */
export async function regain(top: string, ground: InheritanceGround): Promise<void> {
  const { mirrors } = ground
  if (mirrors !== undefined) await expecting(top, mirrors, () => bringNewest(top, ground, mirrors))
}

/** Keeps the root from being reported as in sync until `run` finishes. */
async function expecting<T>(top: string, mirrors: Mirrors, run: () => Promise<T>): Promise<T> {
  mirrors.legacies.expect(top)
  try {
    return await run()
  } finally {
    mirrors.inherited(top)
  }
}

async function bringNewest(top: string, ground: InheritanceGround, mirrors: Mirrors): Promise<void> {
  for (let tries = 1; ; tries++) {
    const from = await mirrors.newest.of(top, (...asked) => ground.call(...asked))
    if (from === undefined) return
    mirrors.legacies.expect(top, from)
    try {
      await ground.call(from, 'move-bequeath', top)
      return
    } catch (fault) {
      if (tries === inheritTriesMax) throw unreachable(top, ground.facts.member(from)?.name, fault)
    } finally {
      mirrors.desk.release(from, top)
    }
  }
}

function unreachable(top: string, node: string | undefined, cause: unknown): Fault {
  return new Fault(
    'records-unreachable',
    `Cannot spawn "${top}": node "${node ?? 'that is gone'}" has its newest records, but the transfer failed`,
    {
      hint: 'Run "mirrors" with the root\'s name to find its records, and spawn it on that node.',
      cause,
    },
  )
}
