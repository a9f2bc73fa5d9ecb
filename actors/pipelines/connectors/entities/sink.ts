// Sends one idempotent ask for each row. The rows of one entity are sent in order.
import { createHash, hash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { Fault, isOutage } from 'troupe'
import { changeColumn, nameList, requireColumn, scan } from '../../data/columns.ts'
import { rowDecoder, stringifyMarked } from '../../data/json.ts'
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
  context: WriteContext,
): Promise<void> {
  const { workspace, loadId } = context
  if (table.columns.some(({ hidesDeletes }) => hidesDeletes))
    throw new Fault(
      'rows-lost',
      `The input has deletes without their ${changeColumn}, and would send them as empty messages`,
      {
        hint: `Select ${changeColumn} too, or leave the deletes out with WHERE ${changeColumn} = 'upsert'.`,
      },
    )
  const placeOf = (name: string): number => table.columns.indexOf(requireColumn(table.columns, name))
  const keyPlace = placeOf(entityKey)
  const idPlaces = idempotencyKey?.map(placeOf)
  const names = fields ?? table.columns.map(({ name }) => name).filter((name) => name !== entityKey)
  for (const name of names) placeOf(name)
  let longNumber: string | undefined
  function keep(digits: string): string {
    if (longNumber === undefined)
      workspace.warn(`Numbers that JavaScript would round, such as ${digits}, become strings`)
    return (longNumber = digits)
  }
  if (idempotencyKey !== undefined) {
    const repeats = await workspace.value(
      `SELECT count(*) - count(DISTINCT row(${nameList([entityKey, ...idempotencyKey])})) FROM ${scan(table)}`,
    )
    if (repeats !== '0')
      workspace.warn(`${repeats} rows repeat the idempotencyKey of another row, and take no effect`)
  }
  const decode = rowDecoder(table.columns, {
    keep,
    nonFinite: (word) => Number(word.replace('inf', 'Infinity')),
  })
  const recordOrder = idempotencyKey === undefined ? await checkOrder(table, entityKey, context) : undefined

  async function send(cells: TextRow, number: number): Promise<void> {
    const row = decode(cells)
    const reject = (reason: string): void => workspace.reject(reason, stringifyMarked(row, ''))
    if (row[changeColumn] === 'truncate')
      return workspace.warn('The input is a snapshot; the entities that it lacks get no message')
    if (row[changeColumn] === 'delete' && !names.includes(changeColumn))
      return reject(`The row is a delete, which a message without ${changeColumn} cannot express`)
    const key = cells[keyPlace] ?? ''
    const id = idPlaces?.map((place) => cells[place]) ?? [loadId, String(number)]
    if (key === '' || id.includes(null)) return reject('The row has no value for entityKey or idempotencyKey')
    const payload = Object.fromEntries(names.map((name) => [name, row[name]]))
    if (stringifyMarked(payload, '') !== JSON.stringify(payload))
      return reject('The row has NaN or Infinity, which a JSON message cannot hold')
    try {
      await client.entity(type, key).ask(message, payload, {
        idempotencyKey: hash('sha256', JSON.stringify([message, id]), 'base64url'),
        retry: true,
      })
    } catch (error) {
      if (!Fault.is(error) || failsSink(error)) throw error
      const reason =
        error.code === 'key-reused' ? 'This row was already sent with other values or types' : error.message
      return reject(`${error.code}: ${reason}`)
    }
    context.onWritten?.(1)
    await recordOrder?.()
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

/**
 * Without `idempotencyKey`, a row is known by its place in the input. This throws `source-edited` if an edit has moved
 * the rows that an earlier attempt has sent. Call the returned function once an entity has accepted a row.
 */
async function checkOrder(
  table: Table,
  entityKey: string,
  { workspace, store, loadId }: WriteContext,
): Promise<() => Promise<void>> {
  const digest = createHash('sha256')
  for await (const chunk of workspace.textRows({
    ...table,
    columns: [requireColumn(table.columns, entityKey)],
  }))
    for (const key of chunk) digest.update(JSON.stringify(key))
  const folder = `${loadId}-order-1`
  const marker = `${folder}/${digest.digest('hex')}`
  const [earlier] = await store.list(folder)
  if (earlier !== undefined && earlier !== marker)
    throw new Fault(
      'source-edited',
      'This run has already sent rows, and would repeat some now that an edit has added, removed or moved rows',
      {
        hint: 'Undo the edit. To leave out the rows that are refused, set rejectedMax on the task.',
      },
    )
  const file = workspace.file('order')
  await writeFile(file, '')
  let recorded = earlier === undefined ? undefined : Promise.resolve()
  return () => (recorded ??= store.put(marker, file))
}
