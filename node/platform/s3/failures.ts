// Turns the errors of S3 into faults, and decides which requests the SDK repeats.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import type { S3ClientConfig, S3ServiceException } from '@aws-sdk/client-s3'

const messageCharactersMax = 300
const passingStatuses = new Set([408, 429, 500, 502, 503, 504])
const passingCodes = new Set(['RequestTimeout', 'BadDigest', 'ConditionalRequestConflict'])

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

/** Undefined unless a server answered with an error. The response of a proxy has no code. */
export function refusalOf(error: unknown): { status: number; code: string; said: string } | undefined {
  const { $metadata, Code, message } = Object(error) as Partial<S3ServiceException> & { Code?: string }
  const status = $metadata?.httpStatusCode ?? 0
  if (status < 300 || isBroken(error)) return undefined
  const hasMessage = Code !== undefined && message !== 'UnknownError'
  return {
    status,
    code: Code ?? '',
    said: hasMessage ? `: ${escapeText(`${message}`, messageCharactersMax)}` : '',
  }
}

/** This is how `fetch` reports a failed connection or a broken body, but not a timeout. */
function isBroken(error: unknown): boolean {
  return error instanceof TypeError && error.cause !== undefined
}

function mayPass(error: unknown): boolean {
  const refusal = refusalOf(error)
  if (refusal === undefined) return isBroken(error)
  // Proxies and CDNs have their own statuses above 504.
  return passingCodes.has(refusal.code) || passingStatuses.has(refusal.status) || refusal.status > 504
}

/** Returns any error unchanged that is no response of the store. */
export function s3Fault(object: string, error: unknown): unknown {
  const refusal = refusalOf(error)
  // The SDK hides a timeout behind the words "Request aborted".
  if (error instanceof Error && error.name === 'AbortError') return error.cause ?? error
  if (refusal === undefined) return error
  const { status, code, said } = refusal
  const hint = mayPass(error)
    ? 'The store is busy or failing, and several attempts got no further. Try again later.'
    : hints.find(([pattern]) => pattern.test(code))?.[1]
  return new Fault('connector-failed', `S3 returned ${status} ${code} for ${object}${said}`, {
    hint: hint ?? 'Check the bucket, the key and the credentials.',
    details: { code, s3Status: status },
  })
}

const token = (count: number) => ({ getRetryCount: () => count, getRetryDelay: () => 0 })

/** The SDK's own strategies have a quota of retries, which a store that throttles every write would use up. */
export function retryAfter(
  delaysMs: readonly number[],
  signal?: AbortSignal,
): NonNullable<S3ClientConfig['retryStrategy']> {
  return {
    acquireInitialRetryToken: async () => token(0),
    async refreshRetryTokenForRetry(previous, { error }) {
      const delayMs = delaysMs[previous.getRetryCount()]
      if (delayMs === undefined || !mayPass(error)) throw new Error('No further attempt')
      // The jitter separates requests that were throttled together.
      await sleep(delayMs * (0.8 + 0.4 * Math.random()), undefined, { signal })
      return token(previous.getRetryCount() + 1)
    },
    recordSuccess() {},
  }
}
