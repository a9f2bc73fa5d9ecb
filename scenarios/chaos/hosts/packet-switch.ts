// A program that forwards packets between TUN devices under emulated network conditions.
import { closeSync, openSync, read, writeSync } from 'node:fs'
import { dlopen } from 'node:ffi'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { EmulatedLink } from './emulated-link.ts'
import { preventExitDeadlock } from '../../../node/platform/system/garbage-collector.ts'
import type { NetworkConditions } from './emulated-link.ts'

/** TUNSETIFF and IFF_TUN | IFF_NO_PI, from if_tun.h. */
const setInterface = 0x400454ca
const plainPackets = 0x1001
/** IFNAMSIZ. */
const nameBytes = 16
const packetBytesMax = 65_536
/** Offset of the last octet of the IPv4 destination, which is the host number. */
const receiverAt = 19

const [names = '', conditions = '', seed = ''] = process.argv.slice(2)
const clock = new SystemClock()
const random = seededRandom(seed)
const devices = names.split(',').map(openDevice)
for (const [index, device] of devices.entries()) forward(index + 1, device)
// The devices can now be moved into their namespaces.
process.stdout.write('ready\n')
preventExitDeadlock()
process.stdin.on('close', () => process.exit(0)).resume()

function openDevice(name: string): number {
  const device = openSync('/dev/net/tun', 'r+')
  const request = Buffer.alloc(40)
  request.write(name.slice(0, nameBytes - 1))
  request.writeUInt16LE(plainPackets, nameBytes)
  const { functions } = dlopen('libc.so.6', {
    ioctl: { return: 'int32', arguments: ['int32', 'uint64', 'buffer'] },
  })
  if (functions.ioctl(device, BigInt(setInterface), request) === 0) return device
  closeSync(device)
  throw new Error(`cannot create TUN device ${name}`)
}

/** Forwards the packets that one host sends. */
function forward(from: number, device: number): void {
  const links = new Map<number, EmulatedLink>()
  const packet = Buffer.alloc(packetBytesMax)
  const next = (): void =>
    read(device, packet, 0, packetBytesMax, null, (error, length) => {
      if (error !== null) return process.exit(1)
      const to = packet[receiverAt] ?? 0
      const link =
        links.get(to) ??
        new EmulatedLink(JSON.parse(conditions) as NetworkConditions, random.fork(`${from} ${to}`))
      links.set(to, link)
      const receiver = devices[to - 1]
      if (receiver !== undefined) send(link, receiver, Buffer.from(packet.subarray(0, length)))
      next()
    })
  next()
}

function send(link: EmulatedLink, receiver: number, packet: Buffer): void {
  for (const atMs of link.arrivals(clock.now(), packet.byteLength))
    clock.alarm(atMs, () => deliver(receiver, packet))
}

function deliver(receiver: number, packet: Buffer): void {
  try {
    writeSync(receiver, packet)
  } catch {
    // The device is down or its queue full: a lost packet.
  }
}
