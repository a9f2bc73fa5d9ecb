// Serializes the result of a command.

/** Writes undefined as null, big integers as strings, and what JSON would lose as `$map` `$set` `$bytes` or `$number`. */
export function toJson(value: unknown): string {
  return JSON.stringify(value ?? null, (_, member: unknown) => {
    if (typeof member === 'bigint') return String(member)
    if (typeof member === 'number') return Number.isFinite(member) ? member : { $number: String(member) }
    if (member instanceof Uint8Array)
      return { $bytes: member.byteLength, hex: Buffer.from(member).toString('hex') }
    if (member instanceof Map) return { $map: [...member] }
    return member instanceof Set ? { $set: [...member] } : member
  })
}
