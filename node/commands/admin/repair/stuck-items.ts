// Lists, retries and discards the stuck work of one node. Listing activates nothing.
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { storedDeliveryState } from '../../../../runtime/durable/state/replay.ts'
import { stuckName } from '../../../../runtime/protocol/system-messages.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { unwrapped } from '../../../../runtime/protocol/call-message.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { identityOf, isRetriedByNode } from '../../../hosting/entities/stuck-table.ts'
import { plain } from '../../../platform/json/plain.ts'
import { isUnder } from '../../framework/dispatch/actor-lookup.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { isPath } from '../../../../runtime/contracts/path.ts'
import type { StuckItem, StuckRequest } from '../../../../runtime/contracts/stuck.ts'
import type { ListedItem } from '../../../hosting/entities/stuck-table.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { CommandNode } from '../../framework/context.ts'

const requestsAtOnce = 64
const requestTimeoutMs = 30_000

export interface StuckFilter {
  readonly path: string | undefined
  readonly id?: string | undefined
}

export interface StuckLine {
  /** The same on every node and after a restart. */
  readonly id: string
  readonly kind: StuckItem['kind']
  /** The actor that stores the work: for a message, its sender. */
  readonly holder: string
  /** The actor whose code fails. */
  readonly path: string
  readonly message: string
  readonly payload: Plain
  /** Later messages of the same sender that wait behind it. */
  readonly behind: number
  readonly since: string
  readonly code: string
  readonly error: string
  readonly line: string | null
  /** A run that waits for an operator, and not for a fix. */
  readonly needsDecision?: true
  readonly node: string
}

type Entry = readonly [holder: string, item: ListedItem]

/** An operator may give an entity's key as it is. */
export function encodedPath(path: string | undefined): string | undefined {
  const [name = '', ...key] = path?.split('/') ?? []
  return path === undefined || isPath(path) || key.length === 0 ? path : entityPath({ name }, key.join('/'))
}

export function matchingItems({ entityManager }: CommandNode, { path, id }: StuckFilter): Entry[] {
  const encoded = encodedPath(path)
  return entityManager.stuck
    .entries()
    .filter(([holder, item]) =>
      [holder, ...(item.kind === 'message' ? [item.key] : (item.receivers ?? []))].some((one) =>
        isUnder(one, encoded),
      ),
    )
    .filter((entry) => id === undefined || idOf(entry) === id)
    .toArray()
}

/** Undefined if the journal shows that the item has finished or has been erased. */
export async function describeItem(node: CommandNode, entry: Entry): Promise<StuckLine | undefined> {
  const [holder, item] = entry
  const { kind, key, name, sinceMs, fault } = item
  const stored = isRetriedByNode(item) ? await storedWork(node, entry) : { payload: null, behind: 0 }
  return (
    stored && {
      id: idOf(entry),
      kind,
      holder,
      path: kind === 'message' ? key : holder,
      message: name,
      payload: plain(stored.payload) ?? null,
      behind: stored.behind,
      since: new Date(sinceMs).toISOString(),
      code: fault.code,
      error: fault.message,
      line: fault.line ?? null,
      ...(item.needsDecision && { needsDecision: true }),
      node: node.name,
    }
  )
}

/** @returns how many of the items were still stuck */
export async function actOnItems(
  node: CommandNode,
  action: StuckRequest['action'],
  entries: readonly Entry[],
  signal: AbortSignal,
): Promise<number> {
  const run = entries.find(([, { kind }]) => kind === 'run')?.[0]
  if (action === 'discard' && run !== undefined)
    throw new Fault('delete-conflict', `Cannot discard the run "${run}": its steps may need compensation`, {
      hint: `Use "workflow cancel ${run}" or, if the run has ended, "workflow delete ${run}".`,
    })
  let count = 0
  const remaining = entries.values()
  const work = async (): Promise<void> => {
    for (const [holder, item] of remaining) {
      signal.throwIfAborted()
      const request: StuckRequest = action === 'retry' ? { action, isForced: true } : { action, item }
      const name = { message: stuckName, timer: stuckName, cron: 'resolveStuck', run: 'retry' }[item.kind]
      await node.coordinator?.trials.interrupt(holder)
      const { promise } = refAt(node.runtime.host, holder).startAsk(name, request, requestTimeoutMs)
      if ((await promise) !== false) count++
    }
  }
  await Promise.all(Array.from({ length: requestsAtOnce }, work))
  return count
}

async function storedWork(
  { runtime }: CommandNode,
  [holder, { kind, key, number }]: Entry,
): Promise<{ payload: unknown; behind: number } | undefined> {
  const { durability } = runtime.host
  if (durability === undefined) return undefined
  const stored = await storedDeliveryState(durability.journal, durability.codec, holder)
  const { unacked } = stored
  const timer = stored.timerAt(key)
  if (kind === 'timer') return timer?.dueMs === number ? { payload: timer.payload, behind: 0 } : undefined
  const [first, ...later] = unacked.get(key)?.filter((message) => message.number >= number) ?? []
  return first?.number === number ? { payload: unwrapped(first).payload, behind: later.length } : undefined
}

function idOf([holder, item]: Entry): string {
  return Buffer.from(digestOf(`${holder} ${identityOf(item)}`), 'base64url').toString('hex', 0, 7)
}
