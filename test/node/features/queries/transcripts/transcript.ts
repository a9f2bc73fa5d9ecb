// A transcript is a text file of events, each followed by the indented state after it. Lines with # explain them.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'

export interface Player {
  /** The groups of a pattern are the arguments. An event may return its outcome, such as the result of a read. */
  readonly events: readonly (readonly [RegExp, (...words: string[]) => Promise<string | void>])[]
  state(): Promise<string[]>
}

/** Replays the file's events, and compares the states with the file's. `vitest run -u` rewrites them. */
export async function expectTranscript(name: string, { events, state }: Player): Promise<void> {
  const file = join(import.meta.dirname, name)
  const lines: string[] = []
  for (const line of readFileSync(file, 'utf8').split('\n')) {
    if (line.startsWith(' ')) continue
    lines.push(line)
    if (line === '' || line.startsWith('#')) continue
    const event = events.find(([pattern]) => pattern.test(line))
    if (event === undefined) throw new Error(`${name} has an unknown event: ${line}`)
    const [pattern, run] = event
    const outcome = await run(...pattern.exec(line)!.slice(1))
    if (outcome !== undefined) lines.push(`    -> ${outcome}`)
    for (const fact of await state()) lines.push(`    ${fact}`)
  }
  await expect(lines.join('\n')).toMatchFileSnapshot(file)
}
