// The S3 operations that backups and pipelines need.
import { getFips, hash } from 'node:crypto'
import { open, writeFile } from 'node:fs/promises'
import { Fault } from '../../runtime/fault.ts'
import { briefRetries, s3Fault, withS3Retries } from './s3-failures.ts'
import { xmlElements } from './xml-elements.ts'
import type { FileHandle } from 'node:fs/promises'
import type { S3Retries } from './s3-failures.ts'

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

type SignerOptions = Omit<S3Options, 'endpoint' | 'bucket'> & { service: string; retries: number }
type Signer = { fetch(url: string, init: RequestInit): Promise<Response> }

interface S3Request {
  readonly method: string
  readonly key: string
  readonly query?: Record<string, string>
  readonly body?: Buffer<ArrayBuffer> | string
  readonly headers?: Record<string, string>
}

interface Versioned {
  readonly bytes: Uint8Array
  readonly version: string
}

const failedConditions = new Set<unknown>(['PreconditionFailed', 'NoSuchKey'])
const partBytesMin = 16 * 1024 * 1024
const partsMax = 10_000
const requestTimeoutMs = 600_000

/** S3 accepts at most 10,000 parts, so those of a large object are larger. */
export function partBytesFor(size: number): number {
  return Math.max(partBytesMin, Math.ceil(size / partsMax))
}

/** @throws {Fault} `library-missing` */
export async function loadSigner(): Promise<{ readonly AwsClient: new (options: SignerOptions) => Signer }> {
  return await import('aws4fetch').catch((cause: unknown) => {
    throw new Fault('library-missing', 'S3 needs the package aws4fetch, which is not installed', {
      hint: 'Run: npm install aws4fetch',
      cause,
    })
  })
}

/**
 * A small client for S3 and compatible stores. It needs the package `aws4fetch`.
 * A request is repeated three times within a third of a second after throttling or a server error.
 */
export class S3Client {
  readonly #options: S3Options
  readonly #signal: AbortSignal | undefined
  /** Whether a response has shown that the bucket keeps the versions of its objects. @internal */
  hasSeenVersions = false
  /** @internal */
  retries: S3Retries = briefRetries

  constructor(options: S3Options, signal?: AbortSignal) {
    this.#options = options
    this.#signal = signal
  }

  /** Undefined if there is no such object. */
  async get(key: string): Promise<Uint8Array | undefined> {
    return (await this.getVersioned(key))?.bytes
  }

  /** Like `get`, with the object's ETag. @internal */
  async getVersioned(key: string): Promise<Versioned | undefined> {
    return await withS3Retries(this.retries, this.#signal, () => this.#getOnce(key))
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#text({ method: 'PUT', key, body: Buffer.from(bytes) })
  }

  /**
   * Writes only if the object has this ETag or, without one, if there is no such object.
   * @param checkedBy `client` is for a store without conditional writes. It detects another writer unless both write
   *   within the time of one request.
   * @returns the new ETag, or undefined if the condition failed
   * @internal
   */
  async putIf(
    key: string,
    bytes: Uint8Array,
    version: string | undefined,
    checkedBy: 'store' | 'client' = 'store',
  ): Promise<string | undefined> {
    const write = { method: 'PUT', key, body: Buffer.from(bytes) }
    const ownVersion = (stored: Versioned | undefined): string | undefined =>
      stored !== undefined && write.body.equals(stored.bytes) ? stored.version : undefined
    // An earlier attempt may have been stored although its response was lost. The condition then fails on those bytes.
    let wasSent = false
    const checkInClient = async (): Promise<string | undefined> => {
      const before = await this.#getOnce(key)
      if (before?.version !== version) return wasSent ? ownVersion(before) : undefined
      wasSent = true
      await this.#send(write).then(etagOf)
      return ownVersion(await this.#getOnce(key))
    }
    const checkInStore = async (): Promise<string | undefined> => {
      const isRepeat = wasSent
      wasSent = true
      const headers = version === undefined ? { 'if-none-match': '*' } : { 'if-match': version }
      try {
        return await this.#send({ ...write, headers }).then(etagOf)
      } catch (error) {
        if (!Fault.is(error) || !failedConditions.has(error.details?.['code'])) throw error
        return isRepeat ? ownVersion(await this.#getOnce(key)) : undefined
      }
    }
    return await withS3Retries(
      this.retries,
      this.#signal,
      checkedBy === 'store' ? checkInStore : checkInClient,
    )
  }

  async download(key: string, file: string): Promise<void> {
    await this.#request({ method: 'GET', key }, (response) => writeFile(file, response.body ?? ''))
  }

  async upload(key: string, file: string): Promise<void> {
    await using handle = await open(file)
    const { size } = await handle.stat()
    if (size <= partBytesMin) {
      await this.#text({ method: 'PUT', key, body: (await handle.readFile()) as Buffer<ArrayBuffer> })
      return
    }
    const created = await this.#text({ method: 'POST', key, query: { uploads: '' } })
    const [uploadId = ''] = xmlElements(created, 'UploadId')
    try {
      await this.#uploadParts(key, uploadId, handle, size)
    } catch (error) {
      // Without the signal, which may be the cause, and so without waiting for retries.
      await new S3Client(this.#options).#send({ method: 'DELETE', key, query: { uploadId } }).then(
        etagOf,
        () => undefined,
      )
      throw error
    }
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
    const start = token === undefined ? {} : { 'continuation-token': token }
    const xml = await this.#text({ method: 'GET', key: '', query: { 'list-type': '2', prefix, ...start } })
    const objects = xml
      .split('<Contents>')
      .slice(1)
      .map((entry) => ({
        name: xmlElements(entry, 'Key')[0] ?? '',
        version: xmlElements(entry, 'ETag')[0] ?? '',
      }))
    return { objects, next: xmlElements(xml, 'NextContinuationToken')[0] }
  }

  async remove(key: string): Promise<void> {
    await this.#text({ method: 'DELETE', key })
  }

  async #uploadParts(key: string, uploadId: string, handle: FileHandle, size: number): Promise<void> {
    const partBytes = partBytesFor(size)
    const buffer = Buffer.alloc(partBytes)
    let parts = ''
    for (let offset = 0; offset < size; offset += partBytes) {
      const partNumber = String(offset / partBytes + 1)
      const { bytesRead } = await handle.read(buffer, 0, partBytes, offset)
      const body = buffer.subarray(0, bytesRead)
      const etag = await this.#request({ method: 'PUT', key, query: { partNumber, uploadId }, body }, etagOf)
      parts += `<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`
    }
    const body = `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`
    await this.#request({ method: 'POST', key, query: { uploadId }, body }, async (response) => {
      const xml = await response.text()
      // This request can fail after it has sent status 200.
      if (xml.includes('<Error>')) throw s3Fault(`${this.#options.bucket}/${key}`, 500, xml)
    })
  }

  async #getOnce(key: string): Promise<Versioned | undefined> {
    try {
      const response = await this.#send({ method: 'GET', key })
      return { bytes: await response.bytes(), version: response.headers.get('etag') ?? '' }
    } catch (error) {
      if (Fault.is(error) && error.details?.['code'] === 'NoSuchKey') return undefined
      throw error
    }
  }

  #text(request: S3Request): Promise<string> {
    return this.#request(request, (response) => response.text())
  }

  /** `read` is part of each attempt, because a connection can also break within the body. */
  #request<T>(request: S3Request, read: (response: Response) => Promise<T>): Promise<T> {
    return withS3Retries(this.retries, this.#signal, () => this.#send(request).then(read))
  }

  /** One attempt. */
  async #send({ method, key, query = {}, body, headers = {} }: S3Request): Promise<Response> {
    const {
      endpoint,
      bucket,
      region = 'us-east-1',
      accessKeyId,
      secretAccessKey,
      sessionToken,
      timeoutMs = this.#signal === undefined ? requestTimeoutMs : undefined,
    } = this.#options
    if (key.split('/').includes('..')) {
      throw new Fault('path-denied', `The key "${key}" leads out of the bucket`, {
        hint: 'Remove ".." from the key.',
      })
    }
    const { AwsClient } = await loadSigner()
    const client = new AwsClient({
      accessKeyId,
      secretAccessKey,
      ...(sessionToken !== undefined && { sessionToken }),
      region,
      service: 's3',
      retries: 0,
    })
    const path = [bucket, ...key.split('/')].map(encodeURIComponent).join('/')
    const search = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    const response = await client.fetch(`${endpoint.replace(/\/$/, '')}/${path}?${search.join('&')}`, {
      method,
      headers: { ...headers, ...(method === 'PUT' && checksumOf(body ?? '')) },
      body: body ?? null,
      signal: AbortSignal.any(
        [this.#signal ?? [], timeoutMs === undefined ? [] : AbortSignal.timeout(timeoutMs)].flat(),
      ),
    })
    if (!response.ok) throw s3Fault(`${bucket}/${key}`, response.status, await response.text())
    this.hasSeenVersions ||= (response.headers.get('x-amz-version-id') ?? 'null') !== 'null'
    return response
  }
}

async function etagOf(response: Response): Promise<string> {
  await response.body?.cancel()
  return response.headers.get('etag') ?? ''
}

/** A bucket with Object Lock refuses an upload without a checksum. Every store knows MD5, but FIPS mode forbids it. */
function checksumOf(body: Buffer | string): Record<string, string> {
  return getFips() === 0
    ? { 'content-md5': hash('md5', body, 'base64') }
    : { 'x-amz-checksum-sha256': hash('sha256', body, 'base64') }
}
