// Validates and serializes ledger entries.
import { Fault } from 'troupe'
import type { NewEntry } from './verify/formats.ts'

/** The largest ledger entry, in bytes of JSON. */
const ledgerEntryBytesMax = 16_384
/** The longest kind, actor or ID of a ledger entry, in characters. */
const ledgerNameLengthMax = 256

/** The JSON of an entry without its index. It is printable ASCII, so no terminal or re-encoding changes its hash. */
export function serializeEntry(entry: NewEntry, node: string, atMs: number): string {
  const { id, kind, actor, subject, outcome = 'ok', data } = entry
  checkName('kind', kind)
  checkName('actor', actor)
  checkName('outcome', outcome)
  if (id !== undefined) checkName('id', id)
  if (subject !== undefined && typeof subject !== 'string') throw invalid('its subject is not a string')
  let json: string
  try {
    json = JSON.stringify({ id, at: new Date(atMs).toISOString(), node, kind, actor, subject, outcome, data })
  } catch (error) {
    throw invalid(`its data is not JSON (${(error as Error).message})`)
  }
  if (json.length <= ledgerEntryBytesMax) json = json.replace(/[^ -~]/g, escape)
  if (json.length > ledgerEntryBytesMax) throw invalid(`it has ${json.length} bytes`)
  return json
}

export function idOf(json: string): string | undefined {
  return json.startsWith('{"id"') ? (JSON.parse(json) as NewEntry).id : undefined
}

export function leafOf(json: string, index: number): string {
  return `{"index":${index},${json.slice(1)}`
}

function escape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}

function checkName(field: string, value: unknown): void {
  if (typeof value === 'string' && value !== '' && value.length <= ledgerNameLengthMax) return
  throw invalid(`its ${field} must have 1 to ${ledgerNameLengthMax} characters`)
}

function invalid(problem: string): Fault {
  return new Fault('entry-invalid', `Cannot append the ledger entry: ${problem}`, {
    hint: `Give a kind, an actor and up to ${ledgerEntryBytesMax} bytes of JSON. Record a hash of larger data.`,
  })
}
