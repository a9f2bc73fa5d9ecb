// The position of `export --since`, and the evidence that it still applies after a restart.
//
// A restore and a release change states without a new record. Both load the definition again, so a member trusts a mark
// that has its own load id. For any other mark, the signature shows whether stored states are still read the same way,
// and the anchor whether the journal still has every record that the reader has seen.
import { hash } from 'node:crypto'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { withoutFormatting } from './code-text.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

/** Long enough for `Date.now()` to change. */
const clockTickMs = 3

/** A record that only this history of a journal has at this position. */
export interface Anchor {
  readonly position: number
  readonly digest: string
}

/** One member's part of a position. */
export interface Mark {
  /** Random for each loaded definition. */
  readonly loadId: string
  readonly signature: string
  /** The journal's tip before the states were read. */
  readonly tip: number
  /** Its last record after they were read. */
  readonly anchor?: Anchor | undefined
}

const digestOf = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 16)

export function positionText(marks: readonly Mark[]): string {
  const parts = marks.map(({ loadId, signature, tip, anchor }) =>
    [loadId, signature, tip, ...(anchor ? [anchor.position, anchor.digest] : [])].join('.'),
  )
  return ['v1', ...parts].join('_')
}

export function parsePosition(text: string): Mark[] {
  if (
    !/^(start|v1(_[\da-f-]{36}\.[\da-f]{16}\.[1-9]\d{0,14}(\.[1-9]\d{0,14}\.[\da-f]{16})?){0,1000})$/.test(
      text,
    )
  )
    throw new Fault('position-invalid', 'Cannot list the changes: the position is malformed', {
      hint: 'Give "start", or the position in the last line of an earlier export.',
    })
  return text
    .split('_')
    .slice(1)
    .map((part) => {
      const [loadId = '', signature = '', tip, position, digest] = part.split('.')
      const anchor = digest === undefined ? undefined : { position: Number(position), digest }
      return { loadId, signature, tip: Number(tip), anchor }
    })
}

/**
 * Undefined if compaction or a restore has removed the record.
 * @param owner tells the journal from a copy that has the same record at the same position
 */
export async function anchorAt(
  journal: Journal,
  owner: string,
  position: number,
): Promise<Anchor | undefined> {
  if (position < 1 || position >= journal.tip) return undefined
  const [record] = (await journal.feed(position, { countMax: 1 })).records
  if (record?.position !== position) return undefined
  return {
    position,
    digest: digestOf([owner, record.id, record.seq, record.epoch, record.kind, record.atMs]),
  }
}

/** Covers what turns records into a state. Defaults that differ from call to call, such as the time, count by name. */
export async function stateSignature(definition: ActorDefinition, clock: Clock): Promise<string> {
  const { name, version, spec, events } = definition
  const first = defaultsOf(definition)
  await pause(clock, clockTickMs)
  const defaults = [...defaultsOf(definition)].map(([field, value]) => [
    field,
    first.get(field) === value && value,
  ])
  const code = [spec.state, spec.upcast, spec.upgrade, ...events.values()]
  return digestOf([name, version, defaults, code.map((each) => withoutFormatting(String(each)))])
}

function defaultsOf({ spec }: ActorDefinition): Map<string, string> {
  try {
    const state: unknown = spec.state?.('key')
    const fields = Object.entries(isPlainObject(state) ? state : { state })
    return new Map(fields.map(([field, value]) => [field, payloadDigest(value)]))
  } catch {
    // The factory accepts only keys of a certain form.
    return new Map()
  }
}
