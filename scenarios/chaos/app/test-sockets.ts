// The local sockets between an app's test and its nodes. They cross network namespaces, and no fault cuts them.
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { Fault } from '../../../runtime/faults/fault.ts'
import { bodyOf, fetchOver } from '../../testing/app/http-messages.ts'
import type { RequestListener, Server } from 'node:http'
import type { Socket } from 'node:net'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'

/** The test serves `services` and `test`; each node serves its HTTP API and its `control` calls. */
type Endpoint = 'services' | 'test' | `${string}.${'http' | 'control'}`

export type Methods = Readonly<Record<string, (...args: never[]) => unknown>>

export class TestSockets implements Disposable {
  readonly #folder: string
  readonly #servers: Server[] = []

  /** @param folder one that only this user can enter, since the sockets have no other protection */
  constructor(folder: string) {
    this.#folder = folder
  }

  connect(endpoint: Endpoint): Socket {
    return connect(this.#pathOf(endpoint))
  }

  async serve(endpoint: Endpoint, server: Server): Promise<void> {
    // A killed process leaves its socket behind.
    await rm(join(this.#folder, endpoint), { force: true })
    this.#servers.push(server)
    await once(server.listen(this.#pathOf(endpoint)).unref(), 'listening')
  }

  /** Calls a method that the endpoint serves with `callListener`. */
  async call(endpoint: Endpoint, method: string, ...args: unknown[]): Promise<unknown> {
    const request = new Request(`http://localhost/${method}`, {
      method: 'POST',
      body: new Uint8Array(serialize(args)),
    })
    const response = await fetchOver(() => this.connect(endpoint), request)
    const result: unknown = deserialize(await response.bytes())
    if (!response.ok) throw Fault.from(result as FaultRecord)
    return result
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers.splice(0)) server.close().closeAllConnections()
  }

  #pathOf(endpoint: Endpoint): string {
    return join(process.platform === 'win32' ? String.raw`\\?\pipe` : '', this.#folder, endpoint)
  }
}

export function callListener(methods: Methods): RequestListener {
  return (request, response) => {
    const name = request.url?.slice(1) ?? ''
    bodyOf(request)
      .then((body) => methods[name]?.(...(deserialize(body ?? serialize([])) as never[])))
      .then((result) => response.end(serialize(result)))
      .catch((error: unknown) => {
        const fault = Fault.wrap(error, 'request-failed', `Cannot finish the test's call "${name}"`)
        response.writeHead(500).end(serialize(fault.toJSON()))
      })
  }
}
