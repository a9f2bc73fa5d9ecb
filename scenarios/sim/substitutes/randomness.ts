// Seeded random values, and a digest that does not wait for the thread pool.
import { createHash } from 'node:crypto'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { SubstituteTable } from '../determinism-guard.ts'

type Bytes = ArrayBuffer | ArrayBufferView

export function randomSubstitutes(random: Random): SubstituteTable {
  function fill<T extends Bytes>(target: T, offset = 0, count = Infinity): T {
    const { BYTES_PER_ELEMENT: width = 1 } = target as { BYTES_PER_ELEMENT?: number }
    const bytes = bufferOf(target).subarray(offset * width, (offset + count) * width)
    for (let index = 0; index < bytes.length; index++) bytes[index] = random.integer(256)
    return target
  }

  function uuid(): string {
    const bytes = fill(Buffer.alloc(16))
    // The version and the variant, as in RFC 9562.
    bytes[6] = 0x40 | (bytes.readUInt8(6) & 0x0f)
    bytes[8] = 0x80 | (bytes.readUInt8(8) & 0x3f)
    return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  }

  return {
    'Math.random': () => random.next(),
    'crypto.randomUUID': uuid,
    'crypto.getRandomValues': fill,
    'node:crypto.randomUUID': uuid,
    'node:crypto.getRandomValues': fill,
    'node:crypto.randomFillSync': fill,
    'node:crypto.randomFill': withCallback(fill),
    'node:crypto.randomBytes': withCallback((size: number) => fill(Buffer.alloc(size))),
    'node:crypto.randomInt': withCallback((first: number, second?: number) =>
      second === undefined ? random.integer(first) : first + random.integer(second - first),
    ),
  }
}

export function digest(algorithm: string | { name: string }, data: Bytes): Promise<ArrayBuffer> {
  return Promise.try(() => {
    const hash = createHash(typeof algorithm === 'string' ? algorithm : algorithm.name)
    return new Uint8Array(hash.update(bufferOf(data)).digest()).buffer
  })
}

/** Lets a synchronous function also take a Node.js callback as its last argument. */
export function withCallback(run: (...args: never[]) => unknown): (...args: never[]) => unknown {
  return (...args) => {
    const callback: unknown = args.at(-1)
    if (typeof callback !== 'function') return run(...args)
    return process.nextTick(callback, null, run(...args.slice(0, -1)))
  }
}

function bufferOf(data: Bytes): Buffer {
  return ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    : Buffer.from(data)
}
