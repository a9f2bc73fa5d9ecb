// Keeps the pages of an attempt that waits or is interrupted, so that the next attempt continues at the failed page.
import { hash, randomUUID } from 'node:crypto'
import { appendFile, copyFile, open, rm } from 'node:fs/promises'
import { isTransient } from './client.ts'
import { quotaDelayMs } from './rate-limit.ts'
import type { FileHandle } from 'node:fs/promises'
import type { ReadContext } from '../connector.ts'
import type { Reply } from './client.ts'

interface SavedPage {
  /** A hash, because a request may contain credentials. */
  readonly request: string
  readonly status: number
  readonly headers: [string, string][]
  readonly text: string
  /** Absent in the pages that 0.6.0 saved. */
  readonly startedMs?: number
}

export class SavedPages implements AsyncDisposable {
  /** When the first page was requested, which may have been in an earlier attempt. */
  startedMs: number = Date.now()
  readonly #context: ReadContext
  readonly #folder: string
  readonly #file: string
  #handle: FileHandle | undefined
  #earlier: AsyncIterator<string> | undefined
  /** The stored copy of the pages. */
  #key: string | undefined
  #hasNewPages = false
  /** After any other failure, such as an expired page token, the next attempt must start again. */
  #isOutage = false

  constructor(context: ReadContext) {
    this.#context = context
    this.#folder = `${context.loadId}-pages-1`
    this.#file = context.workspace.file('jsonl')
  }

  async load(): Promise<void> {
    const { store, workspace } = this.#context
    const [key] = await store.list(this.#folder)
    if (key === undefined) return
    const file = workspace.file('jsonl')
    await copyFile(await store.get(key, workspace), file)
    this.#key = key
    this.#handle = await open(file)
    this.#earlier = this.#handle.readLines()[Symbol.asyncIterator]()
    workspace.log('Continuing after the pages of the last attempt')
  }

  async through(url: URL, send: () => Promise<Reply>): Promise<Reply> {
    const request = hash('sha256', url.href)
    const line = await this.#earlier?.next()
    const saved = line?.done === false ? (JSON.parse(line.value) as SavedPage) : undefined
    if (saved?.request !== request) this.#earlier = undefined
    else this.startedMs = saved.startedMs ?? this.startedMs
    this.#isOutage = true
    const reply =
      saved?.request === request ? { ...saved, url, headers: new Headers(saved.headers) } : await send()
    this.#isOutage = isTransient(reply) || quotaDelayMs(reply) !== undefined
    // The links of a redirected page are relative to an address that is not saved.
    if (this.#isOutage || reply.url.href !== url.href) return reply
    const headers = [...reply.headers].filter(([name]) => name !== 'set-cookie')
    await appendFile(
      this.#file,
      `${JSON.stringify({ request, status: reply.status, headers, text: reply.text, startedMs: this.startedMs })}\n`,
    )
    this.#hasNewPages ||= saved?.request !== request
    return reply
  }

  async save(): Promise<void> {
    if (!this.#hasNewPages) return
    const { store, workspace } = this.#context
    // A store may take over the file that it is given, and this one still grows.
    const copy = workspace.file('jsonl')
    await copyFile(this.#file, copy)
    const key = `${this.#folder}/${randomUUID()}.jsonl`
    await store.put(key, copy)
    await rm(copy, { force: true })
    if (this.#key !== undefined) await store.remove(this.#key)
    this.#key = key
    this.#hasNewPages = false
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { store, workspace } = this.#context
    await this.#handle?.close()
    if (this.#isOutage || workspace.signal.aborted) await this.save()
    else if (this.#key !== undefined) await store.remove(this.#key)
  }
}
