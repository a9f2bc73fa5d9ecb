// Obtains a join token from a running service, with a JWT-SVID or a Kubernetes service-account token.
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { json } from 'node:stream/consumers'
import { proxySettings } from '../../../../../transports/libp2p/websocket/proxy-settings.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import type { FaultRecord } from '../../../../../runtime/faults/fault.ts'

/** @throws {Fault} `address-invalid` `service-unreachable`, or the service's refusal */
export async function joinTokenFor(jwt: string, service: string): Promise<string> {
  const url = URL.parse(`${service.replace(/\/$/, '')}/api/v1/workload/join-tokens`)
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new Fault('address-invalid', `Cannot join through "${service}": it is not an HTTP URL`, {
      hint: 'Pass the URL of a trusted node, such as https://troupe.example.com.',
    })
  }
  let answer: { token?: string; error?: FaultRecord }
  try {
    if (!/^[\w.-]+$/.test(jwt)) throw new Error('the file does not contain one JWT')
    const response = await post(url, jwt)
    answer = Object(await json(response).catch(() => ({}))) as typeof answer
    if (typeof answer.token === 'string') return answer.token
    if (answer.error?.code === undefined) throw new Error(`it answers with status ${response.statusCode}`)
  } catch (error) {
    const { message, cause } = error as Error
    // The URL of a proxy may contain its password.
    const reason = (Error.isError(cause) ? cause.message : message).replaceAll(/\/\/[^/\s]*@/g, '//')
    throw new Fault('service-unreachable', `Cannot join through ${url.origin}: ${reason}`, {
      hint: 'Check the URL, the token file and the proxy variables. NODE_EXTRA_CA_CERTS names a private CA.',
    })
  }
  if (answer.error.code !== 'auth-required') throw Fault.from(answer.error)
  throw new Fault('auth-invalid', `Cannot join: ${url.origin} does not accept the workload's token`, {
    hint: "Check its expiry and audience, identity.workloadJoin, and the service's log.",
  })
}

/** `fetch` ignores `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. */
async function post(url: URL, jwt: string): Promise<http.IncomingMessage> {
  const [client, port, setting] =
    url.protocol === 'https:' ? ([https, 443, 'https_proxy'] as const) : ([http, 80, 'http_proxy'] as const)
  const agent = new client.Agent({ proxyEnv: proxySettings(url.hostname, url.port || port, setting) })
  const headers = { authorization: `Bearer ${jwt}` }
  const request = client.request(url, { method: 'POST', headers, agent, signal: AbortSignal.timeout(60_000) })
  // An error after the response has begun fails the reading of its body.
  const [response] = (await once(request.on('error', () => undefined).end(), 'response')) as [
    http.IncomingMessage,
  ]
  return response
}
