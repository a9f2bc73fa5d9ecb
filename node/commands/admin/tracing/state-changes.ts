// Lists what differs between two copies of a state.
import { isDeepStrictEqual } from 'node:util'
import type { Plain } from '../../../platform/json/plain.ts'
import type { StateChange } from './step.ts'

/** Changes of state that a trace shows for one message. */
export const traceChangesMax = 20

type Members = Readonly<Record<string, Plain | undefined>>

/** The last item is `{ path: '$cut' }` if there may be more: a copy was incomplete, or the list is full. */
export function stateChanges(before: Plain | undefined, after: Plain | undefined): StateChange[] {
  const changes = differences('', before, after)
    .take(traceChangesMax + 1)
    .toArray()
  const isCut = changes.length > traceChangesMax || JSON.stringify([before, after]).includes('"$cut"')
  return isCut ? [...changes.slice(0, traceChangesMax), { path: '$cut' }] : changes
}

function* differences(path: string, from: Plain | undefined, to: Plain | undefined): Generator<StateChange> {
  if (isDeepStrictEqual(from, to)) return
  const [old, current] = [membersOf(from), membersOf(to)]
  if (old === undefined || current === undefined || Array.isArray(from) !== Array.isArray(to)) {
    yield { path, ...(from !== undefined && { from }), ...(to !== undefined && { to }) }
    return
  }
  for (const key of new Set([...Object.keys(old), ...Object.keys(current)]))
    yield* differences(path === '' ? key : `${path}.${key}`, own(old, key), own(current, key))
}

function membersOf(value: Plain | undefined): Members | undefined {
  return typeof value === 'object' && value !== null ? (value as Members) : undefined
}

function own(members: Members, key: string): Plain | undefined {
  return Object.hasOwn(members, key) ? members[key] : undefined
}
