// The mock HTTP services of an app's test, by origin.
import { errorText } from './app-test.ts'

export type Respond = (request: Request) => Response | Promise<Response>

/** What `fetch` rejects with. */
export function connectionFailure(code: 'ECONNREFUSED' | 'ECONNRESET'): TypeError {
  return new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) })
}

export class ServiceTable {
  readonly #services = new Map<string, { readonly href: string; readonly respond: Respond }>()
  readonly #report: (problem: string) => void

  /** @param report fails the test. Throwing is not enough, because the app may catch the error. */
  constructor(report: (problem: string) => void) {
    this.#report = report
  }

  set(url: string, respond: Respond): void {
    const { origin, href } = new URL(url)
    const earlier = this.#services.get(origin)?.href ?? href
    if (earlier !== href && href !== `${origin}/`)
      throw new TypeError(
        `Cannot add the service ${href}: ${earlier} already answers every path of that origin. Use one function, which reads request.url.`,
      )
    this.#services.set(origin, { href, respond: (request) => this.#call(respond, request) })
  }

  find(url: string): Respond | undefined {
    return this.#services.get(new URL(url).origin)?.respond
  }

  async #call(respond: Respond, request: Request): Promise<Response> {
    const subject = `the service for ${request.method} ${request.url}`
    const response = await Promise.try(respond, request).catch((error: unknown) => {
      if (isFailedAssertion(error)) this.#report(`${subject} failed an assertion: ${error.message}`)
      if (!isEngineError(error)) throw error
      this.#report(`${subject} has a bug: ${errorText(error)}`)
      // The error itself would count as a bug of the step that made the request.
      return Response.error()
    })
    if (typeof response?.status !== 'number') this.#report(`${subject} did not return a Response`)
    else if (response.type !== 'error') return response
    throw connectionFailure('ECONNRESET')
  }
}

/** `node:assert`, Chai and Vitest use the name, and Jest the property. A mock may throw other errors on purpose. */
export function isFailedAssertion(error: unknown): error is Error {
  return error instanceof Error && (error.name === 'AssertionError' || 'matcherResult' in error)
}

/** The class is not enough, since a mock may imitate the TypeError of a failed `fetch`. */
function isEngineError(error: unknown): boolean {
  const wording = /^Cannot (read|set|destructure) propert| is not (a function|a constructor|iterable)/
  return error instanceof ReferenceError || (error instanceof TypeError && wording.test(error.message))
}
