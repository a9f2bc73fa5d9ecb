// Bounds the memory that request bodies can take.
import { Readable } from 'node:stream'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { Reservation, ValueCounter, smallRequestBytes } from './request-memory.ts'
import { memoryRefusal } from '../../../platform/memory/memory-budget.ts'
import type { FastifyInstance } from 'fastify'

/** Bytes of a body without a token, unless the route sets its own `bodyLimit`. */
const anonymousBodyBytesMax = 1_048_576

/** Refuses a large anonymous body before it is read, and bounds the memory of all bodies in progress. */
export function addBodyLimits(http: FastifyInstance): void {
  http.addHook('onRoute', (route) => {
    if (route.bodyLimit !== undefined) route.config = Object.assign({ hasBodyLimit: true }, route.config)
  })
  http.addHook('preParsing', (request, reply, payload, done) => {
    const { headers, caller } = request
    const declaredBytes = Number(headers['content-length'] ?? 0)
    if (declaredBytes <= smallRequestBytes && headers['transfer-encoding'] === undefined) return done()
    const { config, url = '' } = request.routeOptions
    const isAnonymous = caller.kind === 'anonymous' && !('hasBodyLimit' in config)
    if (isAnonymous && declaredBytes > anonymousBodyBytesMax) return done(tokenRequired())
    const isJson = url.startsWith('/api/v1/') || /json/i.test(headers['content-type'] ?? '')
    const memory = new Reservation()
    reply.raw.once('close', () => memory.release())
    if (declaredBytes > 0 && memory.reserveWorstCase(declaredBytes, isAnonymous)) return done()
    async function* read(): AsyncGenerator<Buffer> {
      const values = new ValueCounter()
      let bytes = 0
      for await (const chunk of payload.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        bytes += chunk.length
        if (isAnonymous && bytes > anonymousBodyBytesMax) throw tokenRequired()
        if (isJson) values.add(chunk)
        if (!reply.raw.closed && !memory.resize(bytes, values.count, isAnonymous)) throw memoryRefusal()
        yield chunk
      }
    }
    return done(null, Readable.from(read(), { objectMode: false }))
  })
}

function tokenRequired(): Fault {
  return new Fault(
    'auth-required',
    `Cannot read a body of more than ${anonymousBodyBytesMax} bytes: the token is missing, invalid or expired`,
    { hint: 'Log in, or send less data.' },
  )
}
