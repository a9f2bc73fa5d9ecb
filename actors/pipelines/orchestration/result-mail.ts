// Builds the email with the results of one run, and keeps their rows while it waits.
import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { Fault } from 'troupe'
import { inWorkspace } from '../execution/inspect.ts'
import { inTimeZone } from '../formats/local-times.ts'
import { formats } from '../formats/formats.ts'
import { openBatch } from '../storage/artifact-store.ts'
import type { Mail } from '../../shared/alerts/send.ts'
import type { Environment } from '../execution/environment.ts'
import type { Result } from './results.ts'

/** Bytes in the files of one email with a pipeline's result. Larger results are only linked. */
const mailedBytesMax = 5_000_000
/** Cells in the files of one email with a pipeline's result. */
const mailedCellsMax = 500_000

export interface Delivery {
  readonly runId: string
  readonly project: string
  readonly name: string
  readonly title: string
  readonly asOfMs: number
  readonly timeZone: string | undefined
  readonly link: string | undefined
  readonly results: readonly Result[]
}

const folderOf = ({ runId }: Delivery): string => `${runId}-mail/`

function hasTooManyCells(results: readonly Result[]): boolean {
  return results.reduce((sum, { batch }) => sum + batch.rows * batch.columns.length, 0) > mailedCellsMax
}

/** Later runs remove the rows of this one, so the email gets a copy. Repeating this is harmless. */
export async function withOwnRows(delivery: Delivery, environment: Environment): Promise<Delivery> {
  if (hasTooManyCells(delivery.results)) return delivery
  const store = await environment.store()
  return inWorkspace({ environment }, async (workspace) => {
    const results = []
    for (const [index, { batch, ...result }] of delivery.results.entries()) {
      const key = `${folderOf(delivery)}${index}.parquet`
      await store.put(key, await store.get(batch.key, workspace))
      results.push({ ...result, batch: { ...batch, key } })
    }
    return { ...delivery, results }
  })
}

export async function removeOwnRows(delivery: Delivery, environment: Environment): Promise<void> {
  await (await environment.store()).remove(folderOf(delivery))
}

export async function resultMail(
  delivery: Delivery,
  environment: Environment,
  signal: AbortSignal,
): Promise<Mail> {
  const { runId, title, asOfMs, timeZone = 'UTC', link, results } = delivery
  const files = await filesOf(delivery, environment, signal)
  const time = new Date(asOfMs).toLocaleString('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' })
  const lines = [
    `Data from ${time} (${timeZone}).`,
    ...results.map(
      ({ task, batch, isWhole }) =>
        `${results.length > 1 ? `${task}: ` : ''}${batch.rows} ${batch.rows === 1 ? 'row' : 'rows'}${isWhole ? '' : ' added or changed'}.`,
    ),
    ...(typeof files === 'string' ? [`No file is attached, because ${files}.`] : []),
    ...(link === undefined ? [] : [`The latest result: ${link}`]),
  ]
  return {
    key: hash('sha256', runId).slice(0, 32),
    subject: `${title.replaceAll(/\s+/g, ' ')}, ${time}`,
    text: lines.join('\n'),
    attachments: typeof files === 'string' ? [] : files,
  }
}

/** The workbooks, or the reason why there are none. Any failure that a retry would repeat gives a reason. */
async function filesOf(
  { name, timeZone, results }: Delivery,
  environment: Environment,
  signal: AbortSignal,
): Promise<NonNullable<Mail['attachments']> | string> {
  const tooLarge = 'the result is too large'
  if (hasTooManyCells(results)) return tooLarge
  const files = []
  const store = await environment.store()
  for (const { task, batch } of results) {
    const content = await inWorkspace({ environment, signal }, async (workspace) => {
      const table = await openBatch(store, batch, workspace).catch((error: unknown) => {
        if (!Fault.is(error) || error.code !== 'artifact-missing') throw error
      })
      if (table === undefined) return 'the rows of this run are no longer stored'
      try {
        const local = await inTimeZone(workspace, table, 'xlsx', timeZone)
        return await readFile(await (await formats.xlsx()).write(workspace, local, {}))
      } catch (error) {
        signal.throwIfAborted()
        if (!Fault.is(error)) throw error
        return `it cannot be written as a workbook (${error.code})`
      }
    })
    if (typeof content === 'string') return content
    files.push({ filename: `${name}${results.length > 1 ? `-${task}` : ''}.xlsx`, content })
  }
  return files.reduce((sum, { content }) => sum + content.length, 0) > mailedBytesMax ? tooLarge : files
}
