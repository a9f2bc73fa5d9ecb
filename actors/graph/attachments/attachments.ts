// Stores and reads content by its hash, a chunk at a time. A text file is in its document, and format 2 in the feed.
import { createHash, randomBytes } from 'node:crypto'
import { closeSync, openSync, readSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Fault } from 'troupe'
import { attachmentOf, bytesOf } from '../files/source-file.ts'
import { encrypt, toText, tryDecrypt } from '../keys/crypto.ts'
import { chunkBytes } from './chunk-store.ts'
import { chunkOf, chunksOf, namesToDrop } from './manifest.ts'
import { Transfers } from './transfers.ts'
import type { Attachment } from '../model.ts'
import type { GraphIndex } from '../store/graph-index.ts'
import type { ChunkStore } from './chunk-store.ts'
import type { Manifest } from './manifest.ts'

const feedChunkBytes = 1_048_576

export interface AttachmentEntry {
  readonly manifest?: Manifest | undefined
  readonly chunk?: { hash: string; part: number; bytes: Uint8Array } | undefined
}

interface Feed {
  read(version: number): AttachmentEntry
  append(entry: AttachmentEntry, author: string): void
}

/** Each part is valid only until the next is read. */
function* partsOfFile(path: string, length: number = chunkBytes): Generator<Uint8Array> {
  using stack = new DisposableStack()
  const [handle, buffer] = [stack.adopt(openSync(path, 'r'), closeSync), Buffer.allocUnsafe(length)]
  for (let read = readSync(handle, buffer); read > 0; read = readSync(handle, buffer))
    yield buffer.subarray(0, read)
}

export async function measureFile(path: string, signal?: AbortSignal): Promise<Attachment> {
  const digest = createHash('sha256')
  let size = 0
  for (const part of partsOfFile(path)) {
    digest.update(part)
    size += part.length
    await nextTurn(undefined, { signal })
  }
  return { hash: digest.digest('hex'), size }
}

export class Attachments {
  readonly chunks: ChunkStore
  readonly transfers: Transfers
  readonly #index: GraphIndex
  readonly #feed: Feed

  constructor(index: GraphIndex, chunks: ChunkStore, feed: Feed) {
    this.#index = index
    this.#feed = feed
    this.chunks = chunks
    this.transfers = new Transfers(this, index)
  }

  /** There are several if devices stored the same content independently. */
  manifestsOf(hash: string): Manifest[] {
    return this.#index.database.all('SELECT hash, size, secret FROM manifests WHERE hash = ?', hash)
  }

  whole(hash: string): Manifest | undefined {
    return this.manifestsOf(hash).find((manifest) => this.chunks.has(chunkOf(manifest).name))
  }

  has(attachment: Attachment): boolean {
    return this.#isStored(attachment) || this.#index.documents.withContent(attachment.hash) !== undefined
  }

  store(content: Uint8Array, author: string): Attachment {
    const attachment = attachmentOf(content)
    const parts = (length: number): Uint8Array[] =>
      Array.from({ length: Math.ceil(content.length / length) }, (_, part) =>
        content.subarray(part * length, (part + 1) * length),
      )
    this.#write(attachment, parts, author).toArray()
    return attachment
  }

  /** Rejects if the file no longer has the measured content. */
  async storeFrom(path: string, attachment: Attachment, author: string, signal?: AbortSignal): Promise<void> {
    for (const _ of this.#write(attachment, (length) => partsOfFile(path, length), author))
      await nextTurn(undefined, { signal })
  }

  /** Throws `attachment-unknown` if the content is missing or damaged. */
  *read(hash: string): Generator<Uint8Array> {
    const digest = createHash('sha256')
    for (const part of this.#parts(hash)) {
      digest.update(part)
      yield part
    }
    if (digest.digest('hex') === hash) return
    throw new Fault('attachment-unknown', `The attachment ${hash} is not on this device`, {
      hint: 'Check the hash, or connect a device that has it.',
    })
  }

  #isStored({ hash, size }: Attachment): boolean {
    return (
      size === 0 ||
      this.whole(hash) !== undefined ||
      this.#index.chunkVersion(hash, Math.ceil(size / feedChunkBytes) - 1) !== undefined
    )
  }

  *#parts(hash: string): Generator<Uint8Array> {
    const [text, manifest] = [this.#index.documents.withContent(hash), this.whole(hash)]
    if (text !== undefined) yield bytesOf(this.#index.documents.state(text.name, text.version).file ?? {})
    else if (manifest !== undefined) yield* this.#decrypt(manifest)
    else
      for (let part = 0; ; part++) {
        const version = this.#index.chunkVersion(hash, part)
        if (version === undefined) return
        yield this.#feed.read(version).chunk?.bytes ?? new Uint8Array()
      }
  }

  /** A damaged chunk makes the attachment incomplete, so that it is fetched again. */
  *#decrypt(manifest: Manifest): Generator<Uint8Array> {
    for (const { name, key } of chunksOf(manifest)) {
      const part = tryDecrypt(key, this.chunks.get(name) ?? new Uint8Array())
      if (part === undefined) {
        this.chunks.drop(chunkOf(manifest).name)
        this.transfers.review()
        return
      }
      yield part
    }
  }

  /** Yields after each chunk. The manifest comes first, so that the chunks of an interrupted write are freed. */
  *#write(
    { hash, size }: Attachment,
    partsOf: (length: number) => Iterable<Uint8Array>,
    author: string,
  ): Generator<void> {
    this.#index.database.run('UPDATE manifests SET usedAtMs = ? WHERE hash = ?', Date.now(), hash)
    if (this.#isStored({ hash, size })) return
    const changed = new Error('it changed while it was read')
    const [known] = this.manifestsOf(hash)
    const manifest = known ?? { hash, size, secret: toText(randomBytes(32)) }
    if (known === undefined) this.#feed.append({ manifest }, author)
    const digest = createHash('sha256')
    let part = 0
    for (const bytes of partsOf(chunkBytes)) {
      const { name, key, isLast } = chunkOf(manifest, part++)
      digest.update(bytes)
      if (isLast && digest.digest('hex') !== hash) break
      this.chunks.put(name, encrypt(key, bytes))
      if (isLast) return this.transfers.review()
      yield
    }
    for (const name of namesToDrop(manifest)) this.chunks.drop(name)
    throw changed
  }
}
