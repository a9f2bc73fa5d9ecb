// Control requests: one request and response per stream, between certified peers, without membership or a quorum.
import { Fault } from '../../../runtime/faults/fault.ts'
import { sendJoinRequest } from '../trust/join/join-framing.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DialTarget, PeerStream, Transport } from '../../../runtime/contracts/transport.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'

/** Size limit of a control response. */
export const controlResponseBytesMax = 8_388_608
/** Timeout for dialling a node for a control request or a certificate. */
export const controlDialMsMax = 5_000

const prefix = 'troupe control 1\n'
const success = 1
const failure = 2

export type ControlRequest = Readonly<Record<string, unknown>> & {
  readonly type:
    | 'log-position'
    | 'authority'
    | 'placement'
    | `backup-${'open' | 'pause' | 'resume' | 'read' | 'close'}`
}

export class ControlClient {
  readonly #transport: Pick<Transport, 'dial'>
  readonly #clock: Clock

  constructor(transport: Pick<Transport, 'dial'>, clock: Clock) {
    this.#transport = transport
    this.#clock = clock
  }

  /** @throws {Fault} `peer-unreachable` `peer-refused` */
  async dial(target: DialTarget): Promise<PeerStream> {
    const controller = new AbortController()
    const timeout = this.#clock.alarm(this.#clock.now() + controlDialMsMax, () => controller.abort())
    try {
      return await this.#transport.dial(target, 'foyer', controller.signal)
    } finally {
      timeout.cancel()
    }
  }

  /** Only a trusted node's response is accepted. @throws {Fault} `control-refused`, the peer's fault, or those of `dial` */
  async bytes(target: DialTarget, request: ControlRequest): Promise<Uint8Array> {
    const stream = await this.dial(target)
    if (stream.kind !== 'initial' && stream.kind !== 'trusted') {
      stream.close()
      throw controlRefused('the responding node is not trusted')
    }
    const encoded = Buffer.from(prefix + JSON.stringify(request))
    const response = await sendJoinRequest(stream, encoded, this.#clock, controlResponseBytesMax)
    const body = response.subarray(1)
    if (response[0] === success) return body
    if (response[0] === failure) throw Fault.from(parseJson(body) as FaultRecord)
    throw controlRefused('the node runs an older version')
  }

  async json(target: DialTarget, request: ControlRequest): Promise<unknown> {
    return parseJson(await this.bytes(target, request))
  }
}

export function isControlRequest(bytes: Uint8Array): boolean {
  return Buffer.from(prefix).equals(bytes.subarray(0, prefix.length))
}

/** Decodes a request and encodes the handler's result (bytes, or a JSON value) or fault. Never throws. */
export async function serveControlRequest(
  bytes: Uint8Array,
  handle: (request: ControlRequest) => Promise<unknown>,
): Promise<Uint8Array> {
  try {
    const result = await handle(Object(parseJson(bytes.subarray(prefix.length))) as ControlRequest)
    const body = result instanceof Uint8Array ? result : Buffer.from(JSON.stringify(result ?? null))
    return Buffer.concat([Uint8Array.of(success), body])
  } catch (error) {
    const { code, message, hint } = Fault.wrap(error, 'control-refused', 'Cannot handle a control request')
    return Buffer.concat([Uint8Array.of(failure), Buffer.from(JSON.stringify({ code, message, hint }))])
  }
}

export function controlRefused(reason: string): Fault {
  return new Fault('control-refused', `Cannot handle a control request: ${reason}`, {
    hint: 'Check that all nodes are up and run the same version, then retry.',
  })
}

function parseJson(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes))
}
