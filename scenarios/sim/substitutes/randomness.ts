// Seeded random values.
import type { Random } from '../../../runtime/contracts/random.ts'
import type { SubstituteTable } from '../determinism-guard.ts'

export type Bytes = ArrayBuffer | ArrayBufferView

export function randomSubstitutes(random: Random, wallMs: () => number): SubstituteTable {
  function fill<T extends Bytes>(target: T, offset = 0, count = Infinity): T {
    const { BYTES_PER_ELEMENT: width = 1 } = target as { BYTES_PER_ELEMENT?: number }
    const bytes = bufferOf(target).subarray(offset * width, (offset + count) * width)
    for (let index = 0; index < bytes.length; index++) bytes[index] = random.integer(256)
    return target
  }

  function uuid(version: 4 | 7): string {
    const bytes = fill(Buffer.alloc(16))
    if (version === 7) bytes.writeUIntBE(Math.floor(wallMs()), 0, 6)
    // The version and the variant, as in RFC 9562.
    bytes[6] = (version << 4) | (bytes.readUInt8(6) & 0x0f)
    bytes[8] = 0x80 | (bytes.readUInt8(8) & 0x3f)
    return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  }

  return {
    'Math.random': () => random.next(),
    'crypto.randomUUID': () => uuid(4),
    'crypto.getRandomValues': fill,
    'node:crypto.randomUUID': () => uuid(4),
    'node:crypto.randomUUIDv7': () => uuid(7),
    'node:crypto.getRandomValues': fill,
    'node:crypto.randomFillSync': fill,
    'node:crypto.randomFill': withCallback(fill),
    'node:crypto.randomBytes': withCallback((size: number) => fill(Buffer.alloc(size))),
    'node:crypto.randomInt': withCallback((first: number, second?: number) =>
      second === undefined ? random.integer(first) : first + random.integer(second - first),
    ),
  }
}

/** Lets a synchronous function also take a Node.js callback as its last argument. */
export function withCallback(run: (...args: never[]) => unknown): (...args: never[]) => unknown {
  return (...args) => {
    const callback: unknown = args.at(-1)
    if (typeof callback !== 'function') return run(...args)
    return process.nextTick(callback, null, run(...args.slice(0, -1)))
  }
}

export function bufferOf(data: Bytes): Buffer {
  return ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    : Buffer.from(data)
}
