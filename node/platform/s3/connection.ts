// One bucket, through the AWS SDK. Load this module with `loadS3`, because the SDK is optional and slow to load.
import { getFips, hash } from 'node:crypto'
import { open, writeFile } from 'node:fs/promises'
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { FetchHttpHandler } from '@smithy/fetch-http-handler'
import { Fault } from '../../../runtime/faults/fault.ts'
import { retryAfter, s3Fault } from './failures.ts'
import type { GetObjectCommandOutput, S3ClientConfig } from '@aws-sdk/client-s3'

export interface S3Settings {
  readonly endpoint: string
  readonly bucket: string
  readonly region: string | undefined
  readonly credentials: NonNullable<S3ClientConfig['credentials']>
  readonly timeoutMs: number | undefined
  readonly retryDelaysMs: readonly number[]
}

type Body = NonNullable<GetObjectCommandOutput['Body']>
type Request = Parameters<FetchHttpHandler['handle']>[0]

const requestTimeoutMs = 600_000
const failedConditions = new Set<unknown>(['PreconditionFailed', 'NoSuchKey'])
/** A middleware at this place runs once for each attempt. */
const eachAttempt = { step: 'deserialize', priority: 'high' } as const

/** Each setting that the SDK would otherwise take from the variables or from ~/.aws, which belong to the operator. */
const fixedSettings = {
  authSchemePreference: [],
  defaultsMode: 'standard',
  disableS3ExpressSessionAuth: true,
  maxAttempts: 10,
  requestChecksumCalculation: 'WHEN_REQUIRED',
  responseChecksumValidation: 'WHEN_REQUIRED',
  retryMode: 'standard',
  sigv4aSigningRegionSet: [],
  useArnRegion: false,
  useDualstackEndpoint: false,
  useFipsEndpoint: false,
  userAgentAppId: 'troupe',
} satisfies S3ClientConfig

export class S3Connection {
  readonly #settings: S3Settings
  readonly #signal: AbortSignal | undefined
  readonly #client: S3Client
  /** Whether a response has shown that the bucket keeps the versions of its objects. */
  hasSeenVersions = false

  constructor(settings: S3Settings, signal?: AbortSignal) {
    this.#settings = settings
    this.#signal = signal
    this.#client = this.#clientWith(signal)
  }

  /** The version is the ETag. Undefined if there is no such object. */
  async get(key: string): Promise<{ bytes: Uint8Array; version: string } | undefined> {
    let bytes: Uint8Array = new Uint8Array()
    try {
      const version = await this.#read(key, async (body) => void (bytes = await body.transformToByteArray()))
      return { bytes, version }
    } catch (error) {
      if (Fault.is(error) && error.details?.['code'] === 'NoSuchKey') return undefined
      throw error
    }
  }

  async download(key: string, file: string): Promise<void> {
    await this.#read(key, (body) => writeFile(file, body.transformToWebStream()))
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#outcome(key, this.#client.send(new PutObjectCommand({ ...this.#object(key), Body: bytes })))
  }

  /**
   * Writes only if the object has this ETag or, without one, if there is no such object.
   * @param checkedBy `client` is for a store without conditional writes. It detects another writer unless both write
   *   within the time of one request.
   * @returns the new ETag, or undefined if the condition failed
   */
  async putIf(
    key: string,
    bytes: Uint8Array,
    version: string | undefined,
    checkedBy: 'store' | 'client' = 'store',
  ): Promise<string | undefined> {
    const condition = version === undefined ? { IfNoneMatch: '*' } : { IfMatch: version }
    const command = new PutObjectCommand({
      ...this.#object(key),
      Body: bytes,
      ...(checkedBy === 'store' && condition),
    })
    const outdated = new Error('The object has another version')
    let attempts = 0
    command.middlewareStack.add(
      (next) => async (request) => {
        attempts++
        if (checkedBy === 'client' && (await this.get(key))?.version !== version) throw outdated
        return await next(request)
      },
      eachAttempt,
    )
    try {
      const { ETag = '' } = await this.#outcome(key, this.#client.send(command))
      if (checkedBy === 'store') return ETag
    } catch (error) {
      if (error !== outdated && !(Fault.is(error) && failedConditions.has(error.details?.['code'])))
        throw error
      // An earlier attempt may have been stored although its response was lost. The condition then fails on those bytes.
      if (attempts === 1) return undefined
    }
    const stored = await this.get(key)
    return stored !== undefined && Buffer.compare(bytes, stored.bytes) === 0 ? stored.version : undefined
  }

  async upload(key: string, file: string): Promise<void> {
    const object = this.#object(key)
    await using handle = await open(file)
    const params = { ...object, ContentLength: (await handle.stat()).size, Body: handle.createReadStream() }
    const upload = new Upload({ client: this.#client, params, leavePartsOnError: true })
    try {
      await this.#outcome(key, upload.done())
    } catch (error) {
      // Without the signal, which may be the cause. A failure of this request must not hide the first error.
      const abort = new AbortMultipartUploadCommand({ ...object, UploadId: upload.uploadId })
      if (upload.uploadId !== undefined)
        await this.#clientWith(undefined)
          .send(abort)
          .catch(() => {})
      throw error
    }
  }

  async page(
    prefix: string,
    token: string | undefined,
  ): Promise<{ objects: { name: string; version: string }[]; next: string | undefined }> {
    const command = new ListObjectsV2Command({
      Bucket: this.#settings.bucket,
      Prefix: prefix,
      ContinuationToken: token,
    })
    const { Contents = [], NextContinuationToken } = await this.#outcome('', this.#client.send(command))
    const objects = Contents.map(({ Key = '', ETag = '' }) => ({ name: Key, version: ETag }))
    // Some stores end the last page with an empty token.
    return { objects, next: NextContinuationToken === '' ? undefined : NextContinuationToken }
  }

  async remove(key: string): Promise<void> {
    await this.#outcome(key, this.#client.send(new DeleteObjectCommand(this.#object(key))))
  }

  /** Returns the ETag. `consume` is part of each attempt, because a connection can also break within the body. */
  async #read(key: string, consume: (body: Body) => Promise<void>): Promise<string> {
    const command = new GetObjectCommand(this.#object(key))
    command.middlewareStack.add(
      (next) => async (request) => {
        const result = await next(request)
        await consume(result.output?.Body as Body)
        return result
      },
      eachAttempt,
    )
    return (await this.#outcome(key, this.#client.send(command))).ETag ?? ''
  }

  /** `fetch` resolves the segments `.` and `..` of a path, after the request has been signed. */
  #object(key: string): { Bucket: string; Key: string } {
    if (key.split('/').includes('..')) {
      throw new Fault('path-denied', `The key "${key}" leads out of the bucket`, {
        hint: 'Remove ".." from the key.',
      })
    }
    return { Bucket: this.#settings.bucket, Key: key.replaceAll(/(?<=^|\/)\.\//g, '') }
  }

  async #outcome<T extends object>(key: string, request: Promise<T>): Promise<T> {
    try {
      const output = await request
      this.hasSeenVersions ||= 'VersionId' in output && (output.VersionId ?? 'null') !== 'null'
      return output
    } catch (error) {
      this.#signal?.throwIfAborted()
      throw s3Fault(`${this.#settings.bucket}/${key}`, error)
    }
  }

  #clientWith(signal: AbortSignal | undefined): S3Client {
    const { endpoint, region = 'us-east-1', credentials, retryDelaysMs } = this.#settings
    const { timeoutMs = signal === undefined ? requestTimeoutMs : undefined } = this.#settings
    // `fetch` shares its connections between clients, follows the proxy settings and unpacks a Content-Encoding.
    const transport = new FetchHttpHandler()
    const handle = async (request: Request) => {
      const signals = [signal ?? [], timeoutMs === undefined ? [] : AbortSignal.timeout(timeoutMs)].flat()
      const abortSignal = AbortSignal.any(signals)
      const { response } = await transport.handle(request, { abortSignal })
      // `fetch` follows a signal only while its Request is referenced, and the SDK drops that with the headers.
      if (response.body instanceof ReadableStream)
        response.body = response.body.pipeThrough(new TransformStream(), { signal: abortSignal })
      return { response }
    }
    const client = new S3Client({
      ...fixedSettings,
      endpoint,
      region,
      credentials,
      forcePathStyle: true,
      expectContinueHeader: false,
      requestHandler: { handle },
      retryStrategy: retryAfter(retryDelaysMs, signal),
    })
    client.middlewareStack.add(
      (next) => (args) => {
        const { method, headers, body = '' } = args.request as Omit<Request, 'body'> & { body?: Uint8Array }
        if (method === 'PUT') Object.assign(headers, checksumOf(body))
        return next(args)
      },
      { step: 'build' },
    )
    return client
  }
}

/** A bucket with Object Lock refuses an upload without a checksum. Every store knows MD5, but FIPS mode forbids it. */
function checksumOf(body: Uint8Array | string): Record<string, string> {
  return getFips() === 0
    ? { 'content-md5': hash('md5', body, 'base64') }
    : { 'x-amz-checksum-sha256': hash('sha256', body, 'base64') }
}
