// Counts the outcome of each request to an app's routes.
import { toFault } from '../fault-status.ts'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Operation, OperationMeter } from '../../../../runtime/cell/diagnostics/operations.ts'

/** A property, because an entry in a weak map costs each request several times as much. */
const counted = Symbol('counted')
type CountedRequest = FastifyRequest & {
  [counted]?: { readonly operation: Operation; problem?: string } | null
}

/** A status below 500 is an answer: anybody can request a page that does not exist. */
export function countRoutes(scope: FastifyInstance, meter: OperationMeter): void {
  scope.decorateRequest(counted, null)
  const end = (request: CountedRequest, { statusCode }: FastifyReply): void => {
    const { operation, problem = `The route has answered ${statusCode}` } = request[counted] ?? {}
    operation?.end(statusCode < 500 ? undefined : { code: 'request-failed', message: problem })
  }
  scope.addHook('onRequest', (request: CountedRequest, _reply, proceed) => {
    const { url } = request.routeOptions
    if (url !== undefined)
      request[counted] = { operation: meter.begin(`${request.method} ${url}`, '(route)') }
    proceed()
  })
  scope.addHook('onError', (request: CountedRequest, _reply, error, proceed) => {
    const entry = request[counted]
    const { cause, message } = toFault(error)
    if (entry) entry.problem = Error.isError(cause) ? cause.message : message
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
