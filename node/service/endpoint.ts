// Finds the token for a running service, and reads its HTTP API.
import { Fault } from '../../runtime/faults/fault.ts'
import { serviceUrl, unreachable } from '../client/service-urls.ts'
import { runningService } from './service-file.ts'
import { defaultDataFolder } from './settings.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { ProgramInput } from './program.ts'

export interface Endpoint {
  readonly url: string
  readonly token: string | undefined
  /** The service was found by its data folder, so paths are relative to this process, as on a temporary node. */
  readonly sharesFiles?: boolean
}

/** Finds a token in the flag, the environment, or the data folder of the service at that URL. */
export async function endpointAt(
  url: string,
  { token, data }: Pick<ProgramInput, 'token' | 'data'>,
): Promise<Endpoint> {
  const { TROUPE_TOKEN, TROUPE_ADMIN_TOKEN } = process.env
  const local = await runningService(data ?? defaultDataFolder)
  const isLocal = local?.url === serviceUrl(url).origin.replace('//localhost:', '//127.0.0.1:')
  const candidates = [token, TROUPE_TOKEN, isLocal ? local.token : undefined, TROUPE_ADMIN_TOKEN]
  return { url, token: candidates.find((one) => one !== undefined && one !== '')?.trim() }
}

/** @throws {Fault} `service-unreachable`, or the service's fault */
export async function getJson<T>({ url, token }: Endpoint, path: string): Promise<T> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const response = await fetch(new URL(path, serviceUrl(url)), {
    headers,
    signal: AbortSignal.timeout(20_000),
  }).catch((error: unknown) => {
    throw unreachable(url, String((error as Error).cause ?? error))
  })
  const body = (await response.json().catch(() => null)) as { error?: FaultRecord } | null
  if (typeof body?.error?.hint === 'string') throw Fault.from(body.error)
  if (body !== null && (response.ok || path === 'health')) return body as T
  throw unreachable(url, `the response (status ${response.status}) is not from Troupe`)
}
