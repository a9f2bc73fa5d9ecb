// The eBPF program of the packet filter. It looks up each packet's source in a longest-prefix table, counts the packet
// there, and drops it if the entry is blocked. The instruction encoding is that of RFC 9669.

/** A key is a 32-bit prefix length and an IPv6 address. */
export const keyBytes = 20
/** A value is three 64-bit words: packets, bytes, and whether the source is blocked. */
export const valueBytes = 24

/** A string is a label, or the label that a jump goes to. */
type Instruction = readonly [
  opcode: number,
  destination: number,
  source: number,
  offset: number | string,
  immediate: number,
]

const [r0, r1, r2, r3, r4, r5, r7, stack] = [0, 1, 2, 3, 4, 5, 7, 10]
const sizes = { 2: 0x08, 4: 0x00, 8: 0x18 } as const
const [xdpDrop, xdpPass] = [1, 2]
const mapLookupHelper = 1

const load = (size: keyof typeof sizes, to: number, from: number, at: number): Instruction => [
  0x61 | sizes[size],
  to,
  from,
  at,
  0,
]
const push = (at: number, from: number): Instruction => [0x63, stack, from, at, 0]
const pushValue = (at: number, value: number): Instruction => [0x62, stack, 0, at, value]
const copy = (to: number, from: number): Instruction => [0xbf, to, from, 0, 0]
const set = (to: number, value: number): Instruction => [0xb7, to, 0, 0, value]
const add = (to: number, value: number): Instruction => [0x07, to, 0, 0, value]
const subtract = (to: number, from: number): Instruction => [0x1f, to, from, 0, 0]
const addAtomically = (to: number, at: number, from: number): Instruction => [0xdb, to, from, at, 0]
const jump = (label: string): Instruction => [0x05, 0, 0, label, 0]
const jumpIfEqual = (one: number, value: number, label: string): Instruction => [0x15, one, 0, label, value]
const jumpIfAbove = (one: number, other: number, label: string): Instruction => [0x2d, one, other, label, 0]
const call = (helper: number): Instruction => [0x85, 0, 0, 0, helper]
const exit: Instruction = [0x95, 0, 0, 0, 0]
/** The verifier allows packet reads only after such a check. */
const passIfShorter = (bytes: number): Instruction[] => [
  copy(r4, r2),
  add(r4, bytes),
  jumpIfAbove(r4, r3, 'pass'),
]
const loadMap = (to: number, fd: number): Instruction[] => [
  [0x18, to, 1, 0, fd],
  [0, 0, 0, 0, 0],
]

/** For little-endian machines and Ethernet frames. The key is built on the stack, from -20. */
export function xdpProgram(mapFd: number): Buffer {
  return assemble([
    // r2 and r3 are the start and end of the frame, and r7 is its length.
    load(4, r2, r1, 0),
    load(4, r3, r1, 4),
    copy(r7, r3),
    subtract(r7, r2),
    ...passIfShorter(34),
    // The EtherType, with its bytes swapped.
    load(2, r5, r2, 12),
    jumpIfEqual(r5, 0x0008, 'ipv4'),
    jumpIfEqual(r5, 0xdd86, 'ipv6'),
    jump('pass'),
    'ipv6',
    ...passIfShorter(38),
    ...[0, 4, 8, 12].flatMap((at) => [load(4, r5, r2, 22 + at), push(at - 16, r5)]),
    jump('lookup'),
    'ipv4',
    pushValue(-16, 0),
    pushValue(-12, 0),
    pushValue(-8, 0xffff << 16),
    load(4, r5, r2, 26),
    push(-4, r5),
    'lookup',
    pushValue(-20, 128),
    ...loadMap(r1, mapFd),
    copy(r2, stack),
    add(r2, -20),
    call(mapLookupHelper),
    jumpIfEqual(r0, 0, 'pass'),
    set(r1, 1),
    addAtomically(r0, 0, r1),
    addAtomically(r0, 8, r7),
    load(8, r1, r0, 16),
    jumpIfEqual(r1, 0, 'pass'),
    set(r0, xdpDrop),
    exit,
    'pass',
    set(r0, xdpPass),
    exit,
  ])
}

function assemble(lines: readonly (Instruction | string)[]): Buffer {
  const instructions: Instruction[] = []
  const labels = new Map<string, number>()
  for (const line of lines) {
    if (typeof line === 'string') labels.set(line, instructions.length)
    else instructions.push(line)
  }
  const code = Buffer.alloc(8 * instructions.length)
  for (const [index, [opcode, destination, source, offset, immediate]] of instructions.entries()) {
    code.set([opcode, destination | (source << 4)], 8 * index)
    code.writeInt16LE(
      typeof offset === 'number' ? offset : (labels.get(offset) ?? 0) - index - 1,
      8 * index + 2,
    )
    code.writeInt32LE(immediate, 8 * index + 4)
  }
  return code
}
