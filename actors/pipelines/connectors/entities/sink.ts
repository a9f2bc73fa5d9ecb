// Sends one idempotent ask for each row. The rows of one entity are sent in order.
import { hash } from 'node:crypto'
import { Fault, isOutage } from 'troupe'
import { changeColumn, requireColumn } from '../../data/columns.ts'
import { rowDecoder } from '../../data/json.ts'
import type { Client } from 'troupe/client'
import type { Table, TextRow } from '../../data/columns.ts'
import type { WriteContext } from '../connector.ts'

const asksAtOnce = 64
/** These say that the sink is misconfigured, or that the service cannot take any row now. */
const sinkFailures =
  /^(auth|credentials|access|role|client|connection|journal|store|disk|service|rate)-|^(actor|definition|message)-unknown$|^(message|call|host|origin)-(denied|forbidden)$|^(handler|start)-failed$/
const failsSink = (fault: Fault): boolean => sinkFailures.test(fault.code) || isOutage(fault)

export interface MessageOptions {
  readonly type: string
  readonly message: string
  readonly entityKey: string
  readonly idempotencyKey?: readonly string[]
  readonly fields?: readonly string[]
}

export async function sendRows(
  client: Client,
  { type, message, entityKey, idempotencyKey, fields }: MessageOptions,
  table: Table,
  { workspace, loadId }: WriteContext,
): Promise<void> {
  const placeOf = (name: string): number => table.columns.indexOf(requireColumn(table.columns, name))
  const keyPlace = placeOf(entityKey)
  const idPlaces = idempotencyKey?.map(placeOf)
  const names = fields ?? table.columns.map(({ name }) => name).filter((name) => name !== entityKey)
  for (const name of names) placeOf(name)
  const decode = rowDecoder(table.columns, { nonFinite: (word) => Number(word.replace('inf', 'Infinity')) })

  async function send(cells: TextRow, number: number): Promise<void> {
    const row = decode(cells)
    const reject = (reason: string): void => workspace.reject(reason, JSON.stringify(row))
    if (row[changeColumn] === 'truncate')
      return workspace.warn('The input is a snapshot; the entities that it lacks get no message')
    if (row[changeColumn] === 'delete' && !names.includes(changeColumn))
      return reject(`The row is a delete, which a message without ${changeColumn} cannot express`)
    const key = cells[keyPlace] ?? ''
    const id = idPlaces?.map((place) => cells[place]) ?? [loadId, String(number)]
    if (key === '' || id.includes(null)) return reject('The row has no value for entityKey or idempotencyKey')
    try {
      await client
        .entity(type, key)
        .ask(message, Object.fromEntries(names.map((name) => [name, row[name]])), {
          idempotencyKey: hash('sha256', JSON.stringify([message, id]), 'base64url'),
          retry: true,
        })
    } catch (error) {
      if (!Fault.is(error) || failsSink(error)) throw error
      reject(`${error.code}: ${error.message}`)
    }
  }

  let count = 0
  for await (const chunk of workspace.textRows(table)) {
    const numbered = chunk.map((cells) => ({ cells, number: count++ }))
    const groups = Map.groupBy(numbered, ({ cells }) => cells[keyPlace]).values()
    const senders = Array.from({ length: asksAtOnce }, async () => {
      for (const group of groups)
        for (const { cells, number } of group) {
          workspace.signal.throwIfAborted()
          await send(cells, number)
        }
    })
    // After a failure, the driver closes the client, which ends the other senders.
    await Promise.all(senders)
  }
}
