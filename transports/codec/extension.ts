// Registers Troupe's msgpackr extension type and supplies its per-call context.
import { addExtension, RESET_BUFFER_MODE } from 'msgpackr'
import { decodeTagged } from './decode-tagged.ts'
import { firstBytesTag, Tagged } from './tagged.ts'
import type { Packr, Unpackr } from 'msgpackr'
import type { DecodeContext } from './decode-tagged.ts'
import type { Bytes } from './tagged.ts'

/**
 * Marks a tagged value: a fixext 1 of this type, a zero, then `[tag, value]`. Chosen to avoid accidental
 * collisions.
 */
export const extensionType = 0x54

/** msgpackr has one extension table per thread, so the extension is registered once and reads its context from here. */
let isRegistered = false
let attachments: ArrayBuffer[] | undefined
let decodeContext: DecodeContext | undefined

/** Appends the list's attachments to `attached`. The result is valid until msgpackr packs again. */
export function pack(packr: Packr, list: readonly unknown[], attached: ArrayBuffer[]): Uint8Array {
  registerExtension()
  const before = attachments
  attachments = attached
  try {
    return packr.pack(list, RESET_BUFFER_MODE)
  } finally {
    attachments = before
  }
}

/** Skips the first byte, which holds the codec's flags. */
export function unpack(unpackr: Unpackr, body: Uint8Array, context: DecodeContext): unknown {
  registerExtension()
  // Reentrant: resolving a ref may decode another body.
  const before = decodeContext
  decodeContext = context
  try {
    return unpackr.unpack(body, { start: 1 })
  } finally {
    decodeContext = before
  }
}

function registerExtension(): void {
  if (isRegistered) return
  isRegistered = true
  addExtension({ Class: Tagged, type: extensionType, write, read })
}

function write(tagged: Tagged): unknown[] {
  if (tagged.tag < firstBytesTag) return [tagged.tag, tagged.value]
  // Tags from `firstBytesTag` up always hold `Bytes`.
  const { buffer, offset, size, isAttached } = tagged.value as Bytes
  if (!isAttached) return [tagged.tag, new Uint8Array(buffer, offset, size)]
  const known = attachments?.indexOf(buffer) ?? -1
  const index = known >= 0 ? known : (attachments?.push(buffer) ?? 0) - 1
  return [tagged.tag, [index, offset, size]]
}

function read(tagged: unknown): unknown {
  if (decodeContext === undefined) throw new Error('a tagged value outside of a frame')
  return decodeTagged(tagged, decodeContext)
}
