// JSON requests to the Kubernetes API with a service account's credentials.
import { readFile } from 'node:fs/promises'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Fault } from 'troupe'
import { errorText } from '../../shared/values.ts'
import type { IncomingMessage } from 'node:http'

/** How long a request to the Kubernetes API may take. */
const kubernetesRequestMsMax = 30_000

const unavailable = [
  'kubernetes-unavailable',
  "Check the provider's url and credentials, and the API server.",
] as const
const faults: Readonly<Record<number, readonly [code: string, hint: string]>> = {
  401: ['kubernetes-denied', "Check the service account's token."],
  403: ['kubernetes-denied', 'Install the chart with healing.manageWorkload, which grants the permissions.'],
  404: ['kubernetes-object-unknown', "Check the provider's namespace and statefulSet."],
  409: ['kubernetes-conflict', 'Another client keeps changing the object. Retry.'],
  422: ['kubernetes-change-invalid', 'Check the name of the image.'],
  429: ['kubernetes-busy', 'Check the PodDisruptionBudget, and that the other pods are ready.'],
}

type Method = 'GET' | 'PATCH' | 'POST'

export class KubernetesApi {
  readonly #url: string
  readonly #credentials: string

  /** `credentials` is a folder with the files `token` and `ca.crt`. */
  constructor(url: string, credentials: string) {
    this.#url = url.replace(/\/$/, '')
    this.#credentials = credentials
  }

  async request<T>(method: Method, path: string, body?: object): Promise<T> {
    let status = 0
    try {
      const response = await this.#send(method, path, body)
      status = response.statusCode ?? 0
      const content = await text(response)
      if (status < 300) return JSON.parse(content) as T
      const isJson = response.headers['content-type'] === 'application/json'
      throw new Error(isJson ? (JSON.parse(content) as { message: string }).message : `status ${status}`)
    } catch (error) {
      const [code, hint] = faults[status] ?? unavailable
      throw new Fault(code, `Cannot ${method} ${path} in Kubernetes: ${errorText(error)}`, { hint })
    }
  }

  /** Reads the credentials each time, because the kubelet rotates them. */
  async #send(method: Method, path: string, body: object | undefined): Promise<IncomingMessage> {
    const token = await readFile(join(this.#credentials, 'token'), 'utf8')
    const ca = await readFile(join(this.#credentials, 'ca.crt'))
    const content = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      authorization: `Bearer ${token.trim()}`,
      'user-agent': 'troupe-healing',
      'content-type': method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json',
      'content-length': Buffer.byteLength(content),
    }
    const signal = AbortSignal.timeout(kubernetesRequestMsMax)
    return new Promise((resolve, reject) => {
      request(`${this.#url}${path}`, { method, headers, ca, signal }, resolve)
        .on('error', reject)
        .end(content)
    })
  }
}
