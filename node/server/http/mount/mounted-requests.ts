// Remembers which mount a request came through.
import type { Caller } from '../../../commands/framework/access.ts'
import type { RequestSource } from '../limits/request-guard.ts'

interface MountedRequest {
  readonly path: string
  /** Present if the mount has its own login. */
  readonly identify: ((token: string | undefined) => Promise<Caller>) | undefined
}

export const mountedRequests: WeakMap<RequestSource, MountedRequest> = new WeakMap()
