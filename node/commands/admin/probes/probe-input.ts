// Validates probe input received from other nodes.
import { eventKinds } from '../../../../runtime/cell/diagnostics/event-log.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { talliedRootsMax } from './message-counts.ts'
import type { EventKind } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { EventsProbeInput } from './lifecycle-events.ts'
import type { PathsInput } from '../../framework/dispatch/paths.ts'

/** Limits on prefix length and result count. */
const startMax = 4_096
const limitMax = 1_000

/** @throws {Fault} `argument-invalid` */
export function pathsInput(input: unknown): PathsInput {
  const { start, limit } = Object(input) as Readonly<Record<string, unknown>>
  const isRight =
    typeof start === 'string' &&
    start.length <= startMax &&
    typeof limit === 'number' &&
    limit >= 0 &&
    limit <= limitMax
  if (!isRight) throw malformed('paths')
  return { start, limit }
}

/** @throws {Fault} `argument-invalid` */
export function talliesInput(input: unknown): readonly string[] {
  const isRight = Array.isArray(input) && input.length <= talliedRootsMax && input.every(isPathText)
  if (!isRight) throw malformed('tallies')
  return input as string[]
}

function isPathText(value: unknown): boolean {
  return typeof value === 'string' && value !== ''
}

/** @throws {Fault} `argument-invalid` */
export function eventsProbeInput(input: unknown): EventsProbeInput {
  const { kinds } = Object(input) as { readonly kinds?: unknown }
  if (!Array.isArray(kinds)) throw malformed('news')
  return { kinds: eventKinds.filter((kind: EventKind) => kinds.includes(kind)) }
}

function malformed(name: string): Fault {
  return new Fault('argument-invalid', `Cannot run "${name}" for another node: malformed request`, {
    hint: 'Run the same version on all nodes.',
  })
}
