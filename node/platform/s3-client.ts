// The S3 operations that backups and pipelines need.
import { open, writeFile } from 'node:fs/promises'
import { Fault } from '../../runtime/fault.ts'
import type { FileHandle } from 'node:fs/promises'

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

interface RequestContent {
  readonly body?: Buffer<ArrayBuffer> | string | undefined
  readonly headers?: Record<string, string>
}

const failedConditions = new Set<unknown>(['PreconditionFailed', 'ConditionalRequestConflict', 'NoSuchKey'])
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

/** A small client for S3 and compatible stores. It needs the package `aws4fetch`. */
export class S3Client {
  readonly #options: S3Options
  readonly #signal: AbortSignal | undefined

  constructor(options: S3Options, signal?: AbortSignal) {
    this.#options = options
    this.#signal = signal
  }

  /** Undefined if there is no such object. */
  async get(key: string): Promise<Uint8Array | undefined> {
    return (await this.getVersioned(key))?.bytes
  }

  /** Like `get`, with the object's ETag. @internal */
  async getVersioned(key: string): Promise<{ bytes: Uint8Array; version: string } | undefined> {
    try {
      const response = await this.#request('GET', key)
      return { bytes: await response.bytes(), version: response.headers.get('etag') ?? '' }
    } catch (error) {
      if (Fault.is(error) && error.details?.['code'] === 'NoSuchKey') return undefined
      throw error
    }
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#text('PUT', key, {}, Buffer.from(bytes))
  }

  /**
   * Writes only if the object has this ETag or, without one, if there is no such object.
   * @returns the new ETag, or undefined if the condition failed
   * @internal
   */
  async putIf(key: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined> {
    const headers = version === undefined ? { 'if-none-match': '*' } : { 'if-match': version }
    try {
      const response = await this.#request('PUT', key, {}, { body: Buffer.from(bytes), headers })
      await response.body?.cancel()
      return response.headers.get('etag') ?? ''
    } catch (error) {
      if (Fault.is(error) && failedConditions.has(error.details?.['code'])) return undefined
      throw error
    }
  }

  async download(key: string, file: string): Promise<void> {
    const response = await this.#request('GET', key)
    await writeFile(file, response.body ?? '')
  }

  async upload(key: string, file: string): Promise<void> {
    await using handle = await open(file)
    const { size } = await handle.stat()
    if (size <= partBytesMin) {
      await this.#text('PUT', key, {}, (await handle.readFile()) as Buffer<ArrayBuffer>)
      return
    }
    const [uploadId = ''] = xmlElements(await this.#text('POST', key, { uploads: '' }), 'UploadId')
    try {
      await this.#uploadParts(key, uploadId, handle, size)
    } catch (error) {
      await new S3Client(this.#options).#text('DELETE', key, { uploadId }).catch(() => undefined)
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
    const xml = await this.#text('GET', '', { 'list-type': '2', prefix, ...start })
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
    await this.#text('DELETE', key)
  }

  async #uploadParts(key: string, uploadId: string, handle: FileHandle, size: number): Promise<void> {
    const partBytes = partBytesFor(size)
    const buffer = Buffer.alloc(partBytes)
    let parts = ''
    for (let offset = 0; offset < size; offset += partBytes) {
      const partNumber = String(offset / partBytes + 1)
      const { bytesRead } = await handle.read(buffer, 0, partBytes, offset)
      const response = await this.#request(
        'PUT',
        key,
        { partNumber, uploadId },
        { body: buffer.subarray(0, bytesRead) },
      )
      await response.body?.cancel()
      parts += `<Part><PartNumber>${partNumber}</PartNumber><ETag>${response.headers.get('etag')}</ETag></Part>`
    }
    const xml = await this.#text(
      'POST',
      key,
      { uploadId },
      `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`,
    )
    // This request can fail after it has sent status 200.
    if (xml.includes('<Error>')) throw this.#fault(key, 500, xml)
  }

  async #text(
    method: string,
    key: string,
    query: Record<string, string> = {},
    body?: Buffer<ArrayBuffer> | string,
  ): Promise<string> {
    return (await this.#request(method, key, query, { body })).text()
  }

  async #request(
    method: string,
    key: string,
    query: Record<string, string> = {},
    { body, headers = {} }: RequestContent = {},
  ): Promise<Response> {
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
      retries: 3,
    })
    const path = [bucket, ...key.split('/')].map(encodeURIComponent).join('/')
    const search = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    const response = await client.fetch(`${endpoint.replace(/\/$/, '')}/${path}?${search.join('&')}`, {
      method,
      headers,
      body: body ?? null,
      signal: AbortSignal.any(
        [this.#signal ?? [], timeoutMs === undefined ? [] : AbortSignal.timeout(timeoutMs)].flat(),
      ),
    })
    if (!response.ok) throw this.#fault(key, response.status, await response.text())
    return response
  }

  #fault(key: string, status: number, xml: string): Fault {
    const code = xmlElements(xml, 'Code').join(' ')
    const message = `S3 returned ${status} ${code} for ${this.#options.bucket}/${key}`
    return new Fault('connector-failed', message, {
      hint: 'Check the bucket, the key and the credentials.',
      details: { code, s3Status: status },
    })
  }
}

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** The texts of the elements with this name. */
export function xmlElements(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>([^<]+)</${name}>`, 'g'))].map(([, text = '']) =>
    text.replaceAll(
      /&#?(\w+);/g,
      (_, entity: string) => entities[entity] ?? String.fromCodePoint(Number(`0${entity}`)),
    ),
  )
}
