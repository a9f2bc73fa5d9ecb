// Validates a captured subtree received from another node.
import { Fault } from '../../../runtime/faults/fault.ts'
import { isPath } from '../../../runtime/contracts/path.ts'
import { isCount } from '../../../runtime/base/predicates.ts'
import type { CarriedAsk } from './carried-asks.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'

type Fields = Readonly<Record<string, unknown>>

/** Validators for a captured actor's fields. States, arguments and payloads are unconstrained. */
const cellFields: Readonly<Record<string, (value: unknown) => boolean>> = {
  key: (value) => typeof value === 'string' || isCount(value),
  definition: isText,
  version: isCount,
  args: Array.isArray,
  spec: isRecord,
  behaviour: isText,
  isAlive: isFlag,
  isDown: isFlag,
  isClosed: isFlag,
  isSuspended: isFlag,
  durable: (value) => value === undefined || isRecord(value),
  handled: Array.isArray,
  counts: isCounts,
  mailbox: isMail,
  stash: isMail,
  failing: (value) => value === undefined || isFailing(value),
  timers: (value) => isListOf(value, isTimer),
  signals: (value) => isListOf(value, isSignal),
  watches: (value) => isListOf(value, (path) => isText(path) && isPath(path)),
  isWatched: isFlag,
  lastFault: (value) => value === undefined || isFault(value),
  exit: (value) => value === undefined || isExit(value),
  startsInMs: (value) => value === undefined || isNumber(value),
  startsAlone: isFlag,
}

/** @param path the root path in the reservation @throws {Fault} `frame-malformed` */
export function validateCapture(value: unknown, path: string): Captured {
  const { path: top, cells, shared } = fieldsOf(value)
  if (top !== path || !Array.isArray(cells) || cells.length === 0)
    throw malformed(path, 'the root does not match the reservation')
  for (const [index, cell] of cells.entries()) {
    const problem = invalidField(fieldsOf(cell), index)
    if (problem !== undefined) throw malformed(path, `"${problem}" of actor ${index} is invalid`)
  }
  if (fieldsOf(cells[0])['key'] !== path) throw malformed(path, 'its first actor has another name')
  if (shared !== undefined && !isListOf(shared, (pair) => isListOf(pair, isCount)))
    throw malformed(path, 'its list of shared objects is invalid')
  return value as Captured
}

function invalidField(cell: Fields, index: number): string | undefined {
  const { parent } = cell
  // Parents precede their children, and the root has no parent.
  const isBelow = index === 0 ? parent === -1 : isCount(parent) && parent < index
  if (!isBelow) return 'parent'
  return Object.keys(cellFields).find((field) => cellFields[field]?.(cell[field]) !== true)
}

function isTally(pair: unknown): boolean {
  return Array.isArray(pair) && isText(pair[0]) && isCount(pair[1])
}

function isCounts(value: unknown): boolean {
  const { accepted, handled, restarts, faults, goodBelow, failedBelow, dead, refused } = fieldsOf(value)
  return (
    [accepted, handled, restarts, faults, goodBelow, failedBelow].every(isCount) &&
    [dead, refused].every((one) => isListOf(one, isTally))
  )
}

function isMail(value: unknown): boolean {
  return isListOf(value, (message) => {
    const { name, from, origin } = fieldsOf(message)
    return isText(name) && (from === undefined || isText(from)) && (origin === undefined || isOrigin(origin))
  })
}

function isOrigin(value: unknown): boolean {
  const { kind, key, data } = fieldsOf(value)
  if (kind === 'tick') return isText(key)
  return kind === 'ask' ? isCarriedAsk(data) : kind === 'unwanted'
}

export function isCarriedAsk(value: unknown): value is CarriedAsk {
  const { replyTo, id, remainingMs, chain } = fieldsOf(value)
  return Number.isSafeInteger(replyTo) && isCount(id) && isNumber(remainingMs) && isListOf(chain, isNumber)
}

function isFailing(value: unknown): boolean {
  const { isStashed, index, tries } = fieldsOf(value)
  return isFlag(isStashed) && isCount(index) && isCount(tries)
}

function isTimer(value: unknown): boolean {
  const { key, name, periodMs, remainingMs } = fieldsOf(value)
  return isText(key) && isText(name) && isTime(periodMs) && isTime(remainingMs)
}

function isTime(value: unknown): boolean {
  return value === undefined || isNumber(value)
}

function isSignal(value: unknown): boolean {
  const { type, path, exit } = fieldsOf(value)
  return type === 'restart' || (type === 'down' && isText(path) && isExit(exit))
}

function isExit(value: unknown): boolean {
  const { cause, fault } = fieldsOf(value)
  return isText(cause) && (fault === undefined || isFault(fault))
}

function isFault(value: unknown): boolean {
  const { code, message, hint } = fieldsOf(value)
  return [code, message, hint].every(isText)
}

function isListOf(value: unknown, isOne: (one: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every((one) => isOne(one))
}

function isRecord(value: unknown): boolean {
  return typeof value === 'object' && value !== null
}

function isText(value: unknown): value is string {
  return typeof value === 'string'
}

function isFlag(value: unknown): value is boolean {
  return typeof value === 'boolean'
}

function isNumber(value: unknown): value is number {
  return typeof value === 'number' && !Number.isNaN(value)
}

function fieldsOf(value: unknown): Fields {
  return Object(value) as Fields
}

function malformed(path: string, what: string): Fault {
  return new Fault('frame-malformed', `Cannot restore "${path}": ${what}`, {
    hint: 'Run the same version on all nodes of the cluster.',
  })
}
