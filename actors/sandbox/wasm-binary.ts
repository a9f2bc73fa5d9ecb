// Reads and writes the WebAssembly binary format. Input must have passed the engine's validation.
export class WasmReader {
  readonly bytes: Uint8Array
  offset = 0

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  get isDone(): boolean {
    return this.offset >= this.bytes.length
  }

  byte(): number {
    const byte = this.bytes[this.offset++]
    if (byte === undefined) throw new Error('unexpected end of a section')
    return byte
  }

  /** Reads an unsigned LEB128 number, or skips a signed one. */
  number(): number {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = this.byte()
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
    }
  }

  /** Reads bytes that are prefixed with their length. */
  block(): Uint8Array {
    const length = this.number()
    this.offset += length
    return this.bytes.subarray(this.offset - length, this.offset)
  }

  vector<T>(read: () => T): T[] {
    return Array.from({ length: this.number() }, read)
  }

  /** Skips a value type or block type. */
  type(): void {
    const first = this.bytes[this.offset]
    if (first === 0x63 || first === 0x64) throw new Error('typed references are not supported')
    this.number()
  }

  /** Skips an instruction and returns its opcode. Unknown instructions are refused, because they cannot be metered. */
  instruction(): number {
    const code = this.byte()
    if (code === 0xfc) return 0xfc00 + this.#bulkInstruction()
    if ((code >= 0x45 && code <= 0xc4) || withoutOperand.has(code)) return code
    if ((code >= 0x20 && code <= 0x26) || withOneOperand.has(code)) this.number()
    else if (code >= 0x28 && code <= 0x3e) this.#memoryOperand()
    else if (code >= 0x02 && code <= 0x04) this.type()
    else if (code === 0x0e) this.#skipNumbers(this.number() + 1)
    else if (code === 0x11 || code === 0x13) this.#skipNumbers(2)
    else if (code === 0x1c) this.vector(() => this.type())
    else if (code === 0x43) this.offset += 4
    else if (code === 0x44) this.offset += 8
    else if (code === 0xfd) this.#simdInstruction()
    else throw new Error(`instruction 0x${code.toString(16)} is not supported`)
    return code
  }

  #bulkInstruction(): number {
    const code = this.number()
    if (code > 17) throw new Error(`instruction 0xfc ${code} is not supported`)
    if (code >= 8) this.#skipNumbers(code <= 14 && code % 2 === 0 ? 2 : 1)
    return code
  }

  #simdInstruction(): void {
    const code = this.number()
    if (code > 255) throw new Error('relaxed SIMD is not supported')
    if (code <= 11 || (code >= 84 && code <= 93)) this.#memoryOperand()
    if (code === 12 || code === 13) this.offset += 16
    const hasLane = (code >= 21 && code <= 34) || (code >= 84 && code <= 91)
    if (hasLane) this.offset += 1
  }

  #memoryOperand(): void {
    const hasMemoryIndex = this.number() >= 64
    this.#skipNumbers(hasMemoryIndex ? 2 : 1)
  }

  #skipNumbers(count: number): void {
    for (let index = 0; index < count; index++) this.number()
  }
}

/** unreachable, nop, else, end, return, drop, select, ref.is_null */
const withoutOperand = new Set([0x00, 0x01, 0x05, 0x0b, 0x0f, 0x1a, 0x1b, 0xd1])
/** br, br_if, call, return_call, memory.size, memory.grow, i32.const, i64.const, ref.null, ref.func */
const withOneOperand = new Set([0x0c, 0x0d, 0x10, 0x12, 0x3f, 0x40, 0x41, 0x42, 0xd0, 0xd2])

export type Bytes = Uint8Array | readonly number[]

/** Encodes a non-negative number so that it is valid as both signed and unsigned LEB128. */
export function leb(value: number): number[] {
  return value < 64 ? [value] : [(value & 0x7f) | 0x80, ...leb(value >>> 7)]
}

export function concat(parts: readonly Bytes[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  let offset = 0
  for (const part of parts) {
    joined.set(part, offset)
    offset += part.length
  }
  return joined
}

export function block(bytes: Bytes): Uint8Array {
  return concat([leb(bytes.length), bytes])
}

export function vector(items: readonly Bytes[]): Uint8Array {
  return concat([leb(items.length), ...items])
}

export const section = {
  type: 1,
  import: 2,
  table: 4,
  memory: 5,
  global: 6,
  export: 7,
  start: 8,
  code: 10,
} as const
const header = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0]
const sectionOrder = [1, 2, 3, 4, 5, 13, 6, 7, 8, 9, 12, 10, 11]

/** A module as editable sections. Custom sections are dropped. */
export class WasmSections {
  readonly contents: Map<number, Uint8Array> = new Map()

  constructor(bytes: Uint8Array = new Uint8Array()) {
    const reader = new WasmReader(bytes.subarray(header.length))
    while (!reader.isDone) this.contents.set(reader.byte(), reader.block())
  }

  read(id: number): WasmReader {
    return new WasmReader(this.contents.get(id) ?? vector([]))
  }

  /** Appends an item to a section and returns its index there. */
  append(id: number, item: Bytes): number {
    const reader = this.read(id)
    const count = reader.number()
    this.contents.set(id, concat([leb(count + 1), reader.bytes.subarray(reader.offset), item]))
    return count
  }

  export(name: string, kind: 'function' | 'table' | 'global', index: number): void {
    const kinds = { function: 0, table: 1, global: 3 }
    this.append(section.export, [...block(Buffer.from(name)), kinds[kind], ...leb(index)])
  }

  encode(): Uint8Array {
    const present = sectionOrder.filter((id) => this.contents.has(id))
    return concat([header, ...present.flatMap((id) => [[id], block(this.read(id).bytes)])])
  }
}
