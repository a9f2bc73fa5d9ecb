// Resolves the uploads in a model's context. Reading an upload scans the history back to it, which would take longer
// with every turn, so an active agent keeps the uploads of its latest request in memory.
import { uploadIdOf } from './uploads.ts'
import type { Ref } from 'troupe'
import type { Entry } from './state.ts'
import type { ToolContext } from './types.ts'

/** Characters of uploaded files that the agents of one thread keep in memory. */
const cachedUploadsLengthMax = 64_000_000

/** For each agent, the data URLs by their references. The least recently used agent comes first. */
const cached = new Map<UploadCache, Map<string, string>>()
let cachedLength = 0

const lengthOf = (urls: Map<string, string> | undefined): number =>
  urls?.values().reduce((sum, url) => sum + url.length, 0) ?? 0

export class UploadCache {
  /** Returns the turns with the content of their files in place of references. */
  async resolve(turns: readonly Entry[], { self, signal }: ToolContext): Promise<Entry[]> {
    const agent = self.ref as unknown as Ref<{ upload(id: string): string }>
    const urls = new Map<string, string>()
    for (const { task } of turns)
      for (const { url } of task.files ?? []) {
        const id = uploadIdOf(url)
        if (id === undefined) continue
        const known = cached.get(this)?.get(url)
        urls.set(
          url,
          known ?? `${url.split(';')[0]};base64,${await agent.ask('upload', id, { retry: { signal } })}`,
        )
      }
    this.#keep(urls)
    return Array.from(turns, (turn) => {
      if (!turn.task.uploadedLength) return turn
      const files = Array.from(turn.task.files ?? [], (file) => ({
        ...file,
        url: urls.get(file.url) ?? file.url,
      }))
      return { task: { ...turn.task, files }, run: turn.run }
    })
  }

  close(): void {
    cachedLength -= lengthOf(cached.get(this))
    cached.delete(this)
  }

  #keep(urls: Map<string, string>): void {
    this.close()
    if (urls.size > 0) cached.set(this, urls)
    cachedLength += lengthOf(urls)
    for (const oldest of cached.keys()) {
      if (cachedLength <= cachedUploadsLengthMax) return
      oldest.close()
    }
  }
}
