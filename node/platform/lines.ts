// Splits a byte stream into lines of bounded length.

/** The longest console line. */
export const lineCharactersMax = 1_048_576

/**
 * Accepts LF and CRLF and strips a byte order mark. An overlong line is truncated just above the limit, so the
 * consumer can still reject it.
 */
export async function* linesOf(chunks: AsyncIterable<Uint8Array | string>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let pending = ''
  for await (const chunk of chunks) {
    const parts = (typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true })).split('\n')
    const last = parts.pop() ?? ''
    for (const part of parts) {
      yield ended(kept(pending, part))
      pending = ''
    }
    pending = kept(pending, last)
  }
  pending = kept(pending, decoder.decode())
  if (pending !== '') yield ended(pending)
}

function kept(pending: string, more: string): string {
  const room = lineCharactersMax + 2 - pending.length
  return more.length <= room ? pending + more : pending + more.slice(0, Math.max(0, room))
}

function ended(line: string): string {
  return line.endsWith('\r') ? line.slice(0, -1) : line
}
