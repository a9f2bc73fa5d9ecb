// Counts the outcome of each request to an app's routes.
import { toFault } from '../fault-status.ts'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Operation, OperationMeter } from '../../../../runtime/diagnostics/operations.ts'

/** A status below 500 is an answer: anybody can request a page that does not exist. */
export function countRoutes(scope: FastifyInstance, meter: OperationMeter): void {
  const open = new WeakMap<FastifyRequest, { readonly operation: Operation; problem?: string }>()
  const end = (request: FastifyRequest, { statusCode }: FastifyReply): void => {
    const { operation, problem = `The route has answered ${statusCode}` } = open.get(request) ?? {}
    operation?.end(statusCode < 500 ? undefined : { code: 'request-failed', message: problem })
  }
  scope.addHook('onRequest', (request, _reply, proceed) => {
    const { url } = request.routeOptions
    if (url !== undefined)
      open.set(request, { operation: meter.begin(`${request.method} ${url}`, '(route)') })
    proceed()
  })
  scope.addHook('onError', (request, _reply, error, proceed) => {
    const entry = open.get(request)
    const { cause, message } = toFault(error)
    if (entry !== undefined) entry.problem = Error.isError(cause) ? cause.message : message
    proceed()
  })
  // The time of a download or stream is not the route's latency.
  scope.addHook('onSend', (request, reply, _payload, proceed) => {
    end(request, reply)
    proceed()
  })
  // A hijacked reply skips `onSend`.
  scope.addHook('onResponse', (request, reply, proceed) => {
    end(request, reply)
    proceed()
  })
}
