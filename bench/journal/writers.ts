// Concurrent writers that each append sequentially.

/** Appends a writer's next note and resolves when it is durable. */
export type Append = (writer: number, seq: number) => Promise<unknown>

/** Appends `each` notes per writer. */
export async function appendAll(writers: number, each: number, keep: Append): Promise<void> {
  const writer = async (_: unknown, index: number): Promise<void> => {
    for (let seq = 1; seq <= each; seq++) await keep(index, seq)
  }
  await Promise.all(Array.from({ length: writers }, writer))
}

/** Like `appendAll`, but returns each latency in milliseconds. */
export async function appendTimed(writers: number, each: number, keep: Append): Promise<number[]> {
  const tookMs: number[] = []
  await appendAll(writers, each, async (writer, seq) => {
    const sentMs = performance.now()
    await keep(writer, seq)
    tookMs.push(performance.now() - sentMs)
  })
  return tookMs
}
