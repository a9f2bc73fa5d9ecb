// Reads a stream into memory, up to a limit.

/** Throws the result of `tooLarge`, and ends the stream, as soon as it has given more than `bytesMax`. */
export async function readBounded(
  source: AsyncIterable<Uint8Array> | null,
  bytesMax: number,
  tooLarge: () => Error,
): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of source ?? []) {
    size += chunk.length
    if (size > bytesMax) throw tooLarge()
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
