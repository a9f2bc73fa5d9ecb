// Messages of the node move protocol. Input is validated here or at the point of use.
import { isStringArray, isCount } from '../../../runtime/base/predicates.ts'
import { batchMax } from '../../../runtime/cluster/commands/command.ts'
import { isPath } from '../../../runtime/contracts/path.ts'
import type { SerializedSubtree } from './serialized-subtree.ts'
import type { RootSpawnRequest } from '../../hosting/directory/spawn-request.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'

/** Maximum distinct definitions in a subtree. */
export const treeDefinitionsMax: number = batchMax * 8

/** Asks the target to reserve capacity. */
export interface ReserveRequest {
  /** Move id, assigned by the source. */
  readonly id: number
  /** The original spawn request, reused if the root's thread is lost. */
  readonly order: Omit<RootSpawnRequest, 'epoch' | 'number'>
  readonly actors: number
  /** `name@version`. */
  readonly definitions: readonly string[]
  /** Target thread slot; null lets the target choose. */
  readonly thread: number | null
}

/** Transfers a subtree that has a reservation. */
export interface TransferRequest extends SerializedSubtree {
  readonly id: number
  /** The root's home epoch at the source. */
  readonly epoch: number
}

/** Asks the node that has a root to move it. */
export interface MoveRequest {
  readonly path: string
  readonly node: string
  readonly thread: number | null
  readonly deadlineMs: number
  /** Whether the move is throttled. */
  readonly isPaced: boolean
  /** Whether a dry run measures the data and checks that it is serializable. */
  readonly isWeighed: boolean
  /** Request id for progress and cancellation; 0 if unused. */
  readonly order: number
}

/** The result of a move. */
export interface NodeMoveResult {
  readonly path: string
  /** Names of nodes. */
  readonly from: string
  readonly to: string
  /** Actors in the subtree; 0 if it was already on the target. */
  readonly actors: number
  readonly bytes: number
  /** How long message processing was paused. */
  readonly pausedMs: number
  /** The fault that left the root on the target's main thread instead of its worker, or null. */
  readonly stranded: FaultRecord | null
}

/** The result of a dry run. */
export interface MovePlan extends Omit<NodeMoveResult, 'pausedMs' | 'stranded'> {
  /** Queued and stashed messages that would move. */
  readonly messages: number
  /** Pause estimated from the size. */
  readonly pauseMs: number
  /** Why it cannot move; null if it can. */
  readonly whyNot: FaultRecord | null
  /** Why the definition versions would prevent moving back, or null. */
  readonly oneWay: FaultRecord | null
}

export function parseReserveRequest(input: unknown): ReserveRequest | undefined {
  const { id, order, actors, definitions, thread } = fieldsOf(input)
  const isValid =
    isCount(id) &&
    isCount(actors) &&
    isThreadSlot(thread) &&
    isStringArray(definitions) &&
    isSpawnRequest(fieldsOf(order))
  return isValid && definitions.length <= treeDefinitionsMax
    ? { id, order: order as ReserveRequest['order'], actors, definitions, thread }
    : undefined
}

export function parseTransferRequest(input: unknown): TransferRequest | undefined {
  const { id, epoch, body, attachments, checksum } = fieldsOf(input)
  const isValid = isCount(id) && isCount(epoch) && isCount(checksum) && body instanceof Uint8Array
  if (!isValid || !Array.isArray(attachments)) return undefined
  if (!attachments.every((one) => one instanceof ArrayBuffer)) return undefined
  return { id, epoch, checksum, body, attachments }
}

export function parseMoveRequest(input: unknown): MoveRequest | undefined {
  const { path, node, thread, deadlineMs, isPaced, isWeighed, order = 0 } = fieldsOf(input)
  const isValid = typeof path === 'string' && typeof node === 'string' && isThreadSlot(thread)
  return isValid && isCount(deadlineMs) && isCount(order)
    ? { path, node, thread, deadlineMs, isPaced: isPaced === true, isWeighed: isWeighed !== false, order }
    : undefined
}

function isSpawnRequest({ path, definition, version, args, options }: Record<string, unknown>): boolean {
  return (
    typeof path === 'string' &&
    isPath(path) &&
    typeof definition === 'string' &&
    isCount(version) &&
    Array.isArray(args) &&
    typeof options === 'object' &&
    options !== null
  )
}

function fieldsOf(value: unknown): Record<string, unknown> {
  return Object(value) as Record<string, unknown>
}

function isThreadSlot(value: unknown): value is number | null {
  return value === null || isCount(value)
}
