// Copies a value that becomes a part of a durable state, so that the state in memory equals the one that is reloaded.
import { Fault } from '../../faults/fault.ts'
import { copyData } from '../../base/copy-data.ts'
import { replaceObjects } from './shared-objects.ts'
import type { CopyFacts } from '../../base/copy-data.ts'

/** A fault is the one instance of an app's class that the codec accepts, and it is stored without that class. */
export function storedCopy(value: unknown, facts: CopyFacts = { values: 0, mayRepeat: false }): unknown {
  let hasFault = false
  const copy = copyData(value, { facts, kept: (one) => (hasFault ||= Fault.is(one)) })
  if (!hasFault) return copy
  return replaceObjects(copy, (one) => (Fault.is(one) ? Fault.from(Fault.prototype.toJSON.call(one)) : one))
}
