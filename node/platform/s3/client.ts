// The S3 operations that backups and pipelines need. The AWS SDK is loaded at the first request.
import { loadS3 } from './load.ts'
import type { S3Connection } from './connection.ts'

/** A bucket and its credentials. */
export interface S3Options {
  readonly endpoint: string
  readonly bucket: string
  readonly region?: string
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
  /** Of one request. Default: ten minutes, or none if the client has a signal. */
  readonly timeoutMs?: number
}

/** Brief, because the caller may be within an ask or a task, and has its own way to handle a failure. */
const retryDelaysMs = [40, 80, 160]

/**
 * A small client for S3 and compatible stores. It uses its options alone, and no AWS variable, profile or role.
 * A request is repeated three times within a third of a second after a lost connection, throttling or a server error.
 */
export class S3Client {
  readonly #options: S3Options
  readonly #signal: AbortSignal | undefined
  #connection: S3Connection | undefined

  constructor(options: S3Options, signal?: AbortSignal) {
    this.#options = options
    this.#signal = signal
  }

  /** Undefined if there is no such object. */
  async get(key: string): Promise<Uint8Array | undefined> {
    return (await (await this.#connect()).get(key))?.bytes
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await (await this.#connect()).put(key, bytes)
  }

  async download(key: string, file: string): Promise<void> {
    await (await this.#connect()).download(key, file)
  }

  async upload(key: string, file: string): Promise<void> {
    await (await this.#connect()).upload(key, file)
  }

  async list(prefix: string): Promise<string[]> {
    return (await this.objects(prefix)).map(({ name }) => name)
  }

  async objects(prefix: string): Promise<{ name: string; version: string }[]> {
    const all = []
    let token: string | undefined
    do {
      const { objects, next } = await this.page(prefix, token)
      all.push(...objects)
      token = next
    } while (token !== undefined)
    return all
  }

  /** Up to 1,000 objects, and the token of the next page. The version of an object is its ETag. */
  async page(
    prefix: string,
    token: string | undefined,
  ): Promise<{ objects: { name: string; version: string }[]; next: string | undefined }> {
    return await (await this.#connect()).page(prefix, token)
  }

  async remove(key: string): Promise<void> {
    await (await this.#connect()).remove(key)
  }

  async #connect(): Promise<S3Connection> {
    const Connection = await loadS3()
    const { endpoint, bucket, region, timeoutMs, accessKeyId, secretAccessKey, sessionToken } = this.#options
    const credentials = { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) }
    const settings = { endpoint, bucket, region, timeoutMs, credentials, retryDelaysMs }
    return (this.#connection ??= new Connection(settings, this.#signal))
  }
}
