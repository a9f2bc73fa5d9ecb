// Turns the errors of S3 into faults, and repeats the requests whose failure may pass.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../runtime/fault.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import { xmlElements } from './xml-elements.ts'

export interface S3Retries {
  readonly delaysMs: readonly number[]
  /** Whether a lost connection or a broken body is repeated too, and not only an error of the store. */
  readonly coversConnections: boolean
}

/** For a caller that may be within an ask or a task, and has its own way to handle a failure. */
export const briefRetries: S3Retries = { delaysMs: [40, 80, 160], coversConnections: false }
/** About six seconds in all: longer than a burst of throttling, and shorter than a call between nodes may take. */
export const backupRetries: S3Retries = {
  delaysMs: [100, 200, 400, 800, 1_600, 3_200],
  coversConnections: true,
}

const messageCharactersMax = 300
const passingStatuses = new Set<unknown>([408, 429, 500, 502, 503, 504])
const passingCodes = new Set<unknown>(['RequestTimeout', 'BadDigest', 'ConditionalRequestConflict'])

/** By S3's error code. The first match wins. */
const hints: readonly (readonly [RegExp, string])[] = [
  [/^RequestTimeTooSkewed$/, "Correct this machine's clock."],
  [/Redirect$|^AuthorizationHeaderMalformed$/, 'Use the region and the endpoint of the bucket.'],
  [/^NoSuchBucket$/, 'Create the bucket, or correct its name or the endpoint.'],
  [/^NoSuchKey$/, 'Check the name of the object.'],
  [
    /^AccessDenied$/,
    'Allow these credentials to list, get, put and delete objects, and check for an Object Lock.',
  ],
  [
    /Token|^InvalidAccessKeyId$|^SignatureDoesNotMatch$/,
    'Check the credentials, and whether they have expired.',
  ],
  [
    /^InvalidObjectState$/,
    'Restore the object from its archive storage class, and remove the rule that moved it there.',
  ],
]

function isPassing(code: unknown, status: unknown): boolean {
  // Proxies and CDNs have their own statuses above 504.
  return passingCodes.has(code) || passingStatuses.has(status) || Number(status) > 504
}

export function s3Fault(object: string, status: number, xml: string): Fault {
  const code = xmlElements(xml, 'Code').join(' ')
  const [said] = xmlElements(xml, 'Message')
  const reason = said === undefined ? '' : `: ${escapeText(said, messageCharactersMax)}`
  const hint = isPassing(code, status)
    ? 'The store is busy or failing, and several attempts got no further. Try again later.'
    : hints.find(([pattern]) => pattern.test(code))?.[1]
  return new Fault('connector-failed', `S3 returned ${status} ${code} for ${object}${reason}`, {
    hint: hint ?? 'Check the bucket, the key and the credentials.',
    details: { code, s3Status: status },
  })
}

function mayPass(error: unknown, { coversConnections }: S3Retries): boolean {
  if (Fault.is(error)) return isPassing(error.details?.['code'], error.details?.['s3Status'])
  // This is how `fetch` reports a failed connection or a broken body.
  return coversConnections && error instanceof TypeError && error.cause !== undefined
}

/** Throws the last failure. A request that has reached its timeout is not repeated. */
export async function withS3Retries<T>(
  retries: S3Retries,
  signal: AbortSignal | undefined,
  attempt: () => Promise<T>,
): Promise<T> {
  for (const delayMs of retries.delaysMs) {
    try {
      return await attempt()
    } catch (error) {
      if (!mayPass(error, retries)) throw error
    }
    // The jitter separates requests that were throttled together.
    await sleep(delayMs * (0.8 + 0.4 * Math.random()), undefined, { signal }).catch(() =>
      signal?.throwIfAborted(),
    )
  }
  return await attempt()
}
