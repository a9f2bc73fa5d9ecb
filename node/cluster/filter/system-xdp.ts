// Loads the packet filter with bpf(2) and maintains its table. The kernel detaches it when this process ends.
import { dlopen, getInt32, getRawPointer } from 'node:ffi'
import { existsSync, readFileSync } from 'node:fs'
import { getSystemErrorName } from 'node:util'
import { filterSourcesMax } from './packet-filter.ts'
import { keyBytes, valueBytes, xdpProgram } from './xdp-program.ts'
import type { Counters, FilterEntry } from './packet-filter.ts'

// The constants and the layouts of `union bpf_attr` are those of linux/bpf.h and linux/if_link.h.
const commands = { mapCreate: 0, lookup: 1, update: 2, delete: 3, programLoad: 5, linkCreate: 28 } as const
const [lpmTrieMap, noPreallocation, xdpProgramType, xdpAttachType] = [11, 1, 6, 37]
/** Generic mode works with every driver, and attaching does not reset the device. */
const genericMode = 2
const syscallNumbers: Readonly<Record<string, bigint>> = { x64: 321n, arm64: 280n }
const hints: Readonly<Record<string, string>> = {
  EPERM: 'it needs root, or CAP_BPF, CAP_PERFMON and CAP_NET_ADMIN',
  EACCES: 'it needs root, or CAP_BPF, CAP_PERFMON and CAP_NET_ADMIN',
  EBUSY: 'the interface already has an XDP program',
  EEXIST: 'the interface already has an XDP program',
}

const libc = dlopen(null, {
  syscall: { arguments: ['i64', 'i64', 'buffer', 'i64'], return: 'i64' },
  if_nametoindex: { arguments: ['string'], return: 'u32' },
  __errno_location: { return: 'pointer' },
}).functions
// oxlint-disable-next-line no-underscore-dangle -- the C library's name
const errno = libc.__errno_location()

export class XdpFilter {
  readonly #map: number
  #entries = new Map<string, FilterEntry>()

  /** @throws {Error} with the reason if the filter cannot be attached */
  constructor(device: string) {
    const index = libc.if_nametoindex(device)
    if (index === 0) throw new Error(`there is no interface "${device}"`)
    const typeFile = `/sys/class/net/${device}/type`
    // Ethernet and loopback.
    if (existsSync(typeFile) && !['1', '772'].includes(readFileSync(typeFile, 'utf8').trim()))
      throw new Error(`"${device}" is not an Ethernet interface`)
    // A replaced entry needs a free slot for a moment.
    this.#map = bpf('mapCreate', {
      0: lpmTrieMap,
      4: keyBytes,
      8: valueBytes,
      12: filterSourcesMax + 1,
      16: noPreallocation,
    })
    const code = xdpProgram(this.#map)
    const license = Buffer.from('Apache-2.0\0')
    const program = bpf('programLoad', {
      0: xdpProgramType,
      4: code.length / 8,
      8: code,
      16: license,
      68: xdpAttachType,
    })
    bpf('linkCreate', { 0: program, 4: index, 8: xdpAttachType, 12: genericMode })
  }

  /** Makes the table equal to `entries`, and returns their counters in the same order. */
  sync(entries: readonly FilterEntry[]): Counters[] {
    const before = this.#entries
    this.#entries = new Map(entries.map((entry) => [entry.text, entry]))
    for (const [text, entry] of before)
      if (!this.#entries.has(text)) bpf('delete', { 0: this.#map, 8: keyOf(entry) })
    return entries.map((entry) => {
      const value = Buffer.alloc(valueBytes)
      const isNew = before.get(entry.text)?.isBlocked !== entry.isBlocked
      value.writeUInt8(Number(entry.isBlocked), 16)
      bpf(isNew ? 'update' : 'lookup', { 0: this.#map, 8: keyOf(entry), 16: value })
      return { packets: Number(value.readBigUInt64LE(0)), bytes: Number(value.readBigUInt64LE(8)) }
    })
  }
}

function keyOf({ prefixBits, address }: FilterEntry): Buffer {
  const key = Buffer.alloc(keyBytes)
  key.writeUInt32LE(prefixBits)
  key.write(address, 4, 'hex')
  return key
}

/** @param fields by offset: 32-bit numbers, and buffers that are passed as pointers */
function bpf(command: keyof typeof commands, fields: Readonly<Record<number, number | Buffer>>): number {
  const number = syscallNumbers[process.arch]
  if (number === undefined) throw new Error(`${process.arch} processors are not supported`)
  const attributes = Buffer.alloc(72)
  for (const [at, value] of Object.entries(fields)) {
    if (typeof value === 'number') attributes.writeUInt32LE(value, Number(at))
    else attributes.writeBigUInt64LE(getRawPointer(value), Number(at))
  }
  // Keeps the buffers alive while the kernel uses their addresses.
  inUse.add(fields)
  const result = Number(
    libc.syscall(number, BigInt(commands[command]), attributes, BigInt(attributes.length)),
  )
  const code = getInt32(errno)
  inUse.delete(fields)
  if (result >= 0) return result
  const name = getSystemErrorName(-code)
  throw new Error(hints[name] ?? `the kernel rejected ${command} with ${name}`)
}

const inUse = new Set<object>()
