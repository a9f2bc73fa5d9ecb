// The reads behind the entity pages. None of them activates an entity.
import { unwrapped } from '../../runtime/protocol/call-message.ts'
import { entityPath } from '../../runtime/contracts/entity-key.ts'
import { readStored } from '../commands/framework/dispatch/stored-entity.ts'
import { convertSchema } from '../server/http/openapi/parts.ts'
import { workflowTypes } from '../commands/built-in/workflows/run-filter.ts'
import { plain } from '../platform/json/plain.ts'
import { hasEnded, memberOf } from '../features/rooms/members.ts'
import type { Node } from '../node.ts'
import type { Plain } from '../platform/json/plain.ts'

const pageRows = 50

export interface EntityList {
  readonly rows: readonly { readonly path: string; readonly atMs: number; readonly problem: string | null }[]
  readonly next: string | null
}

/** A durable timer, or a reliable message that its receiver has not acknowledged. */
export interface PendingWork {
  readonly message: string
  readonly payload: Plain
  readonly to: string
  /** Null for a message. */
  readonly dueMs: number | null
}

export interface ConnectionRow {
  readonly id: string
  readonly caller: string
  /** The node that has its socket, or had it last. */
  readonly node: string
  readonly isRaw: boolean
  /** The end of its grace period; null while it is online. */
  readonly untilMs: number | null
}

export interface EntityDetails {
  readonly isRun: boolean
  /** The first timers and the first messages, and the number of all. */
  readonly pending: readonly PendingWork[]
  readonly pendingCount: number
  /** Of an entity with `connections`: the oldest, and the number of all. */
  readonly connections?: { readonly rows: readonly ConnectionRow[]; readonly count: number }
}

/** Reads one page from each owner, however many entities the type has. */
export async function listEntities(
  node: Node,
  { type, prefix, after }: { type: string; prefix: string | undefined; after: string | undefined },
): Promise<EntityList> {
  const start = prefix === undefined ? `${type}/` : entityPath({ name: type }, prefix)
  const pages = node.queries.walk({
    type,
    after: after ?? (prefix === undefined ? undefined : justBefore(start)),
  })
  const first = await pages.next()
  const page = first.done === true ? { entities: [], next: null } : first.value
  const matching = page.entities.filter(({ path }) => path.startsWith(start))
  const rows = matching
    .slice(0, pageRows)
    .map(({ path, atMs, fault }) => ({ path, atMs, problem: fault?.message ?? null }))
  if (matching.length > pageRows) return { rows, next: rows.at(-1)?.path ?? null }
  return { rows, next: page.next?.startsWith(start) === true ? page.next : null }
}

/** A walk excludes its starting point. No path contains the last character of ASCII. */
function justBefore(path: string): string {
  return `${path.slice(0, -1)}${String.fromCodePoint((path.codePointAt(path.length - 1) ?? 1) - 1)}\u007F`
}

export async function entityDetails(node: Node, path: string): Promise<EntityDetails> {
  const stored = await readStored(node, path)
  if (stored === undefined) return { isRun: false, pending: [], pendingCount: 0 }
  const { definition, deliveryState } = stored
  const timers = [...deliveryState.timers.values()]
    .filter(({ name }) => !name.startsWith('$'))
    .toSorted((a, b) => a.dueMs - b.dueMs)
  const messages = deliveryState.unacked
    .values()
    .flatMap((list) => list)
    .take(pageRows)
    .map((sent) => {
      const { name, payload } = unwrapped(sent)
      return { name, payload, to: sent.to, dueMs: null }
    })
  const connections = deliveryState.internalOf('connection').flatMap((timer) => {
    const member = memberOf(timer)
    if (member === undefined || hasEnded(member)) return []
    const { id, caller, isRaw, link, status } = member
    return {
      id,
      caller,
      isRaw,
      node: link.slice(0, link.indexOf('/')),
      untilMs: status === 'online' ? null : timer.dueMs,
    }
  })
  return {
    ...(definition.spec.connections && {
      connections: { rows: connections.slice(0, pageRows), count: connections.length },
    }),
    isRun: workflowTypes(node, undefined).includes(definition.name),
    pending: [...timers.slice(0, pageRows), ...messages].map((work) => ({
      message: work.name,
      payload: plain(work.payload) ?? null,
      to: 'to' in work ? work.to : path,
      dueMs: work.dueMs,
    })),
    pendingCount: timers.length + deliveryState.unackedCount,
  }
}

/** The JSON Schema of a message's payload; empty if it has none that can be converted. */
export function payloadSchema(node: Node, name: string, message: string): object {
  const definition = node.entityManager.register.get(name)?.definition ?? node.definitions.find(name)
  return convertSchema(definition?.behaviours.get('on')?.find(message)?.schema, 'input')
}
