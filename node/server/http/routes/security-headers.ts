// Sets the security headers of the apps' routes.
import helmet from 'helmet'
import { policyDirectives } from '../../front-end/front-end.ts'
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { HelmetOptions } from 'helmet'

declare module 'fastify' {
  interface RouteShorthandOptions {
    /** Replaces parts of the default security headers. With `false`, the route gets none of them. */
    helmet?: HelmetOptions | false
  }
  interface FastifyContextConfig {
    /** The route's option of this name. */
    helmet?: HelmetOptions | false
  }
  interface FastifyReply {
    /** Sets the route's security headers, with some parts replaced. */
    helmet(options?: HelmetOptions): void
  }
}

/**
 * `@fastify/helmet` would compile the policy for each request. It also assigns a function literal to each reply, which V8
 * allocates in the old generation, so that the whole request survives until a full collection.
 */
export function addSecurityHeaders(http: FastifyInstance, origins: readonly string[]): void {
  const policy = {
    contentSecurityPolicy: { useDefaults: false, directives: policyDirectives(origins) },
    strictTransportSecurity: false,
    // With `no-referrer`, browsers send `Origin: null` with a page's own forms.
    referrerPolicy: { policy: 'same-origin' },
  } as const
  http.decorateReply('helmet', function (this: FastifyReply, options?: HelmetOptions) {
    const ofRoute = this.routeOptions.config.helmet
    helmet({ ...policy, ...ofRoute, ...options } as HelmetOptions)(this.request.raw, this.raw, rethrow)
  })
  http.addHook('onRoute', (route) => {
    if (route.helmet !== undefined) route.config = { ...route.config, helmet: route.helmet }
  })
  // Nothing in the policy depends on the request, so its headers are recorded once.
  const changes: { name: string; value?: string }[] = []
  const recorder = {
    setHeader: (name: string, value: string) => changes.push({ name, value }),
    removeHeader: (name: string) => changes.push({ name }),
  }
  helmet(policy)({} as never, recorder as never, () => {})
  http.addHook('onRequest', ({ routeOptions }, reply, proceed) => {
    const ofRoute = routeOptions.config.helmet
    if (ofRoute === undefined)
      for (const { name, value } of changes)
        if (value === undefined) reply.raw.removeHeader(name)
        else reply.raw.setHeader(name, value)
    else if (ofRoute !== false) reply.helmet()
    proceed()
  })
}

/** Helmet passes its callback an error if a directive's function has returned an invalid value. */
function rethrow(error: unknown): void {
  if (error instanceof Error) throw error
}
