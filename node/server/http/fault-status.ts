// Maps errors to faults, and fault codes to HTTP statuses.
import { Fault } from '../../../runtime/faults/fault.ts'
import { declaredStatusOf } from '../../../runtime/faults/declaration.ts'

export function statusOf(fault: Fault): number {
  const { code, details } = fault
  const own = details?.['status']
  if (typeof own === 'number' && Number.isInteger(own) && own >= 400 && own < 600) return own
  if (
    details?.['isOverload'] === true ||
    (code === 'transaction-aborted' && details?.['isTransient'] === true)
  )
    return 503
  return declaredStatusOf(fault)
}

export function faultHeaders(fault: Fault): (readonly [name: string, value: string])[] {
  const status = statusOf(fault)
  if (status === 401) return [['www-authenticate', 'Bearer']]
  if (status !== 429 && status !== 503) return []
  return [['retry-after', String(Math.ceil(Number(fault.details?.['retryAfterMs']) / 1_000) || 1)]]
}

/** Fastify's own client errors keep their status. */
export function toFault(error: unknown): Fault {
  if (Fault.is(error)) return error
  const { statusCode: status = 500, message = '' } = Object(error) as {
    statusCode?: number
    message?: string
  }
  if (status === 413) {
    return new Fault('request-too-large', 'Cannot read the request: its body exceeds the size limit', {
      hint: 'Send less data, or raise --body-bytes-max.',
    })
  }
  if (status >= 400 && status < 500) return requestInvalid(message, status)
  return Fault.wrap(error, 'request-failed', 'Cannot handle the request')
}

export function requestInvalid(problem: string, status?: number): Fault {
  return new Fault('request-invalid', `Cannot read the request: ${problem}`, {
    hint: 'See /api/v1/openapi.json.',
    details: status === undefined ? undefined : { status },
  })
}

export function serviceUnavailable(phase: string): Fault {
  return new Fault('service-unavailable', `Cannot handle the request: the node is ${phase}`, {
    hint: 'Retry, or use another node.',
  })
}
