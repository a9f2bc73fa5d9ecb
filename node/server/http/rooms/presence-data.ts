// Reads the data of a presence, and decides what of it the room's handlers get.
import { validatePayload } from '../../../../runtime/messaging/validation.ts'
import { presenceCharactersMax } from '../../../client/protocol.ts'
import { requestInvalid } from '../fault-status.ts'
import { decodePayload } from '../value-codec.ts'
import type { LiveEntity } from '../../../features/live-views/state-replica.ts'

export interface PresenceData {
  readonly forClients: unknown
  readonly forRoom: unknown
}

/** @throws {Fault} `request-invalid` `payload-refused` */
export async function readPresenceData(
  json: unknown,
  { path, definition }: LiveEntity,
  isOperator: boolean,
): Promise<PresenceData> {
  if (JSON.stringify(json ?? null).length > presenceCharactersMax)
    throw requestInvalid(`presence data may have ${presenceCharactersMax} characters of JSON`)
  const payload = decodePayload(json, 'exact')
  const schema = definition.spec.connections?.data
  if (schema === undefined) return { forClients: payload, forRoom: isOperator ? payload : undefined }
  const { value } = await validatePayload(schema, {
    actor: path,
    definition,
    message: 'presence data',
    payload,
  })
  return { forClients: value, forRoom: value }
}
