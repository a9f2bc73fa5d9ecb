// Classifies a provider's error as the request's, the account's or an outage.
import { Fault } from 'troupe'
import { isObject } from '../protocol/json.ts'
import type { Json } from '../protocol/types.ts'

/** The longest Retry-After of a provider that the gateway honours. */
const providerPauseMsMax = 300_000

/** `request`: no target would accept it. `unsuitable`: this target cannot serve it, and another one may. */
export type Blame = 'request' | 'unsuitable' | 'account' | 'outage'

const accountCode = /^(insufficient_(quota|balance|credits|funds)|billing_\w+|invalid_api_key)$/
const flaggedCode = /content_(policy|filter)|moderation|invalid_prompt|_policy$/
/** Anchored, because the rest of a message can quote the request. */
const accountProblem =
  /^(your? |this )?(credit balance is too low|insufficient (quota|balance|credits|funds)|exceeded your current quota|have reached your specified.{0,20} usage limits|api key (not valid|expired)|organization has been disabled)/i
const overlongContext =
  /context[_ ](length|window|size|limit)|prompt is too long|input is too long|maximum (prompt length|number of tokens)|request too large/i
/** llama.cpp reports this lasting condition with status 500. */
const toolsDisabled = /^(tools param requires --jinja|unsupported param: tools)/i
const streamStatuses: Record<string, number> = {
  invalid_request_error: 400,
  invalid_prompt: 400,
  context_length_exceeded: 400,
  rate_limit_error: 429,
  rate_limit_exceeded: 429,
}

/** The status and the code decide. The text counts only where providers have no code. */
function blameOf(status: number, { code, type, param, message, metadata }: Json, isOverlong: boolean): Blame {
  const has = (pattern: RegExp) => pattern.test(String(code)) || pattern.test(String(type))
  if (status === 401 || status === 402 || has(accountCode)) return 'account'
  if (status < 500 && (has(flaggedCode) || (isObject(metadata) && 'flagged_input' in metadata)))
    return 'request'
  if (isOverlong || (status === 500 && toolsDisabled.test(String(message)))) return 'unsuitable'
  if (!param && accountProblem.test(String(message))) return 'account'
  if (status === 403 && /flagged|moderation/i.test(String(message))) return 'request'
  if (status === 400 || status === 422) return 'request'
  return status >= 400 && status < 500 && ![403, 408, 409, 429].includes(status) ? 'unsuitable' : 'outage'
}

/** `status` is undefined for an error event in a stream. The fault's `details.blame` has the class. */
export function providerFault(
  httpStatus: number | undefined,
  text: string,
  retryAfter = '',
  nowMs = 0,
): Fault {
  const { error, isAnthropic } = errorOf(text)
  const { message, code, type } = error
  const status = httpStatus ?? streamStatuses[String(code)] ?? streamStatuses[String(type)] ?? 502
  const reason = typeof message === 'string' ? message : undefined
  const isOverlong =
    status === 413 ||
    (status === 429
      ? /^request too large/i.test(reason ?? '')
      : overlongContext.test([code, type, reason].map(String).join(' ')))
  const blame = blameOf(status, error, isOverlong)
  const summary = httpStatus === undefined ? 'The stream reported an error' : `HTTP ${status}`
  if (blame === 'request' || blame === 'unsuitable') {
    return new Fault(
      'model-request-rejected',
      `The provider rejected the request: ${summary}, ${(reason ?? text).slice(0, 1_000)}`,
      {
        hint: 'Correct the request and send it again.',
        details: {
          status,
          blame,
          summary,
          isOverlong,
          isAnthropic,
          providerError: error,
          ...(typeof code === 'string' && { providerCode: code }),
        },
      },
    )
  }
  const pauseMs = /^[\d.]+$/.test(retryAfter) ? Number(retryAfter) * 1_000 : Date.parse(retryAfter) - nowMs
  return new Fault('provider-failed', status === 401 ? `${summary}, the API key was refused` : summary, {
    hint: "Check the provider's url, key, balance and model name.",
    details: {
      status,
      blame,
      // Gemini words its limit per minute like an empty account.
      needsOperator:
        status === 429 ? /insufficient|billing_/.test(text) : blame === 'account' || status === 403,
      ...(pauseMs >= 0 && { retryAfterMs: Math.min(pauseMs, providerPauseMsMax) }),
      // Authentication errors quote part of the provider's key.
      ...(reason !== undefined && status !== 401 && status !== 403 && { reason: reason.slice(0, 300) }),
    },
  })
}

function errorOf(text: string): { error: Json; isAnthropic?: boolean } {
  try {
    // Gemini wraps its error in an array.
    const [body = {}] = [JSON.parse(text) as Json].flat()
    const { error = body } = body
    const isAnthropic = body['type'] === 'error' && error !== body && !('sequence_number' in body)
    return { error: isObject(error) ? error : { message: error }, isAnthropic }
  } catch {
    return { error: {} }
  }
}
