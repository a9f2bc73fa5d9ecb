// Performs an agent's HTTP request. Redirects are not followed, since they could lead to a host that is not granted.
import { messageOf } from '../../shared/values.ts'
import { readBounded } from '../../shared/read-bounded.ts'
import type { AgentRequest } from './agent-call.ts'

/** The largest HTTP response that a graph agent receives. A larger one fails. */
const graphAgentResponseBytesMax = 1_048_576
/** The timeout of a graph agent's HTTP request. */
const graphAgentRequestMsMax = 10_000

/** A failure has the status 0 and its reason as the body. */
export async function fetchForAgent(
  { url, body }: AgentRequest,
  stopped: AbortSignal,
): Promise<{ url: string; status: number; body: string }> {
  try {
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(graphAgentRequestMsMax)])
    const post =
      body === undefined ? {} : { method: 'POST', body, headers: { 'content-type': 'application/json' } }
    const response = await fetch(url, { ...post, redirect: 'manual', signal })
    const tooLarge = (): Error => new Error(`The response exceeds ${graphAgentResponseBytesMax} bytes`)
    const bytes = await readBounded(response.body, graphAgentResponseBytesMax, tooLarge)
    return { url, status: response.status, body: bytes.toString() }
  } catch (error) {
    return { url, status: 0, body: messageOf(error) }
  }
}
