// Counts a request's input tokens at its provider, or estimates them if the provider's API has no such call.
import { Fault } from 'troupe'
import { badResponse } from '../protocol/errors.ts'
import { parseResponse } from '../protocol/events.ts'
import { measureRequest } from '../protocol/request.ts'
import { providerFault } from './failures.ts'
import { providerRequest } from './provider-request.ts'
import { readBody } from './provider.ts'
import type { Call } from './attempt.ts'
import type { Target } from './routing.ts'

export type CountCall = Pick<Call, 'api' | 'body' | 'beta' | 'signal' | 'ownership'>

export async function countTokens(
  { api, body, beta, signal, ownership }: CountCall,
  targets: readonly Target[],
): Promise<{ text: string; isEstimate: boolean }> {
  let failure: unknown
  for (const target of targets) {
    try {
      const request = providerRequest(api, body, target)
      const head = api === 'responses' ? { object: 'response.input_tokens' } : {}
      if (request.api === 'chat') {
        const input_tokens = Math.ceil(measureRequest(body).inputBound / 3)
        return { text: JSON.stringify({ ...head, input_tokens }), isEstimate: true }
      }
      await ownership?.check(request)
      const path = request.api === 'messages' ? 'messagesCount' : 'responsesCount'
      const response = await target.provider.post(path, request.body, signal, beta)
      const text = await readBody(response)
      if (response.statusCode !== 200)
        throw providerFault(response.statusCode ?? 502, target.provider.hideKey(text))
      return { text: JSON.stringify({ ...head, ...(parseResponse(text) as object) }), isEstimate: false }
    } catch (error) {
      signal.throwIfAborted()
      if (Fault.is(error) && error.details?.['blame'] === 'request') throw error
      if (Fault.is(error) && error.code === 'model-response-unknown') throw error
      const isRefusal = Fault.is(error) && error.code.startsWith('model-request-')
      failure = isRefusal ? error : badResponse(error instanceof Error ? error.message : 'it is malformed')
    }
  }
  throw failure
}
