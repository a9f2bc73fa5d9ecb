// Safely describes arbitrary thrown values.
import { escapeText } from './escape.ts'

/** Characters kept of a thrown value's message. */
export const thrownMessageMax = 1_000
/** Characters kept of a thrown value's name. */
export const thrownNameMax = 100

/** Text is escaped and truncated. */
export interface Thrown {
  /** An error's name, or what kind of value it is: `TypeError`, `string`, `null`. */
  readonly name: string
  /** Empty if the value has no message. */
  readonly message: string
  /** The `code` property of an error, such as `ENOENT`. */
  readonly code?: string | number
}

/** Never throws, even if a `name` or `message` getter does. */
export function describeThrown(value: unknown): Thrown {
  try {
    return isObject(value) ? describeObject(value) : describePrimitive(value)
  } catch {
    return { name: 'object', message: 'it cannot be read' }
  }
}

/** The name and the message, such as `TypeError: x is not a function`. Never throws. */
export function thrownText(value: unknown): string {
  const { name, message } = describeThrown(value)
  return message === '' ? name : `${name}: ${message}`
}

function isObject(value: unknown): value is { readonly name?: unknown; readonly message?: unknown } {
  return (typeof value === 'object' && value !== null) || typeof value === 'function'
}

function describeObject(value: {
  readonly code?: unknown
  readonly name?: unknown
  readonly message?: unknown
}): Thrown {
  const { message, name, code } = value
  if (typeof message !== 'string') return { name: typeof value, message: '' }
  const known = typeof name === 'string' && name !== '' ? name : typeof value
  const thrown = { name: escapeText(known, thrownNameMax), message: escapeText(message, thrownMessageMax) }
  if (typeof code === 'string') return { ...thrown, code: escapeText(code, thrownNameMax) }
  return typeof code === 'number' && Number.isFinite(code) ? { ...thrown, code } : thrown
}

function describePrimitive(value: unknown): Thrown {
  switch (typeof value) {
    case 'string':
      return { name: 'string', message: escapeText(value, thrownMessageMax) }
    case 'bigint': {
      // Formatting a bigint takes quadratic time.
      const isShort = BigInt.asIntN(64, value) === value
      return { name: 'bigint', message: isShort ? String(value) : 'beyond 64 bits' }
    }
    case 'number':
    case 'boolean':
    case 'symbol':
      return { name: typeof value, message: escapeText(String(value), thrownMessageMax) }
    default:
      return { name: value === null ? 'null' : typeof value, message: '' }
  }
}

/** The messages of a value's causes that its own does not repeat, such as what is behind "fetch failed". Never throws. */
export function describeCauses(value: unknown): string {
  let [text, link] = ['', value]
  try {
    for (let depth = 0; depth < 3 && link instanceof Error && link.cause !== undefined; depth++) {
      link = link.cause
      const { message, code = '' } = describeThrown(link)
      const added = message === '' ? String(code) : message
      if (!`${describeThrown(value).message}${text}`.includes(added)) text += `: ${added}`
    }
  } catch {
    // A getter has thrown.
  }
  return text
}

/** What to do if the value reports a package that is not installed. Never throws. */
export function installHint(error: unknown): string | undefined {
  const name = /^Cannot find (?:package|module) '((?:@[\w.-]+\/)?\w[\w.-]*)['/]/.exec(
    describeThrown(error).message,
  )?.[1]
  if (name === undefined) return undefined
  return `Install "${name}". If a built-in app or trace export needs it, run "npm install --include=optional".`
}
