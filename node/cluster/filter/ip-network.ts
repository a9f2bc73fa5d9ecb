// Parses IP addresses and networks into the keys of the packet filter's table.

/** IPv4 is mapped into IPv6, as `::ffff:a.b.c.d`. */
export interface IpNetwork {
  /** The canonical form. */
  readonly text: string
  /** 32 hex digits. */
  readonly address: string
  /** 1 to 128. */
  readonly prefixBits: number
}

/** Returns undefined for anything else, for host bits in a network, and for a prefix that matches every address. */
export function parseNetwork(text: string): IpNetwork | undefined {
  const [, host = '', bits] = /^([\da-f:.]+)(?:\/([1-9]\d{0,2}))?$/i.exec(text.trim()) ?? []
  const isV4 = !host.includes(':')
  // The URL parser validates both families, and writes IPv6 as hex groups.
  const canonical = URL.parse(`http://[${isV4 ? `::ffff:${host}` : host}]`)?.hostname.slice(1, -1)
  if (canonical === undefined || (isV4 && !host.includes('.'))) return undefined
  const [head = [], tail = []] = canonical.split('::').map((part) => (part === '' ? [] : part.split(':')))
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail]
  const address = groups.map((group) => group.padStart(4, '0')).join('')
  const prefixBits = bits === undefined ? 128 : Number(bits) + (isV4 ? 96 : 0)
  if (prefixBits > 128 || BigInt(`0x${address}`) % 2n ** BigInt(128 - prefixBits) !== 0n) return undefined
  const isMapped = address.startsWith('ffff'.padStart(24, '0')) && prefixBits >= 96
  const name = isMapped ? Buffer.from(address.slice(24), 'hex').join('.') : canonical
  return {
    text: prefixBits === 128 ? name : `${name}/${prefixBits - (isMapped ? 96 : 0)}`,
    address,
    prefixBits,
  }
}
