// Builds and sends the email with the results of one run, and keeps their rows while it waits.
import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { domainToASCII } from 'node:url'
import { Fault } from 'troupe'
import { sendMail } from '../../shared/alerts/send.ts'
import { inWorkspace } from '../execution/inspect.ts'
import { inTimeZone } from '../formats/local-times.ts'
import { formats } from '../formats/formats.ts'
import { openBatch } from '../storage/artifact-store.ts'
import type { Mail, Rejection } from '../../shared/alerts/send.ts'
import type { SmtpTarget } from '../../shared/alerts/targets.ts'
import type { Environment } from '../execution/environment.ts'
import type { Result } from './results.ts'

/** Bytes in the files of one email with a pipeline's result. Larger results are only linked. */
const mailedBytesMax = 5_000_000
/** Cells in the files of one email with a pipeline's result. */
const mailedCellsMax = 500_000
/** Time for each step of the dialogue with the mail server. */
const mailTimeoutMs = 60_000

export interface Delivery {
  readonly runId: string
  readonly project: string
  readonly name: string
  readonly title: string
  readonly asOfMs: number
  readonly sources?: readonly { readonly name: string; readonly changedMs: number }[]
  /** Set if the run has delivered the same result as the one before it. */
  readonly unchangedSinceMs?: number | undefined
  readonly timeZone: string | undefined
  readonly link: string | undefined
  readonly results: readonly Result[]
  /** It has no results, and says that an update has failed and the result of `asOfMs` stays. */
  readonly isStale?: boolean
  /** The readers who still lack it, once the mail server has deferred some. */
  readonly deferred?: readonly string[]
  /** The attempts that have left a reader without it. */
  readonly failures?: number
}

export interface MailOutcome {
  /** The readers for whom the mail server has asked for a later attempt. */
  readonly deferred: readonly string[]
  /** The readers for whom it has refused the email for good. */
  readonly refused: readonly string[]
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

/** Sends the email without its files if the server refuses it with them. Rejects if a later attempt may succeed. */
export async function sendResult(
  server: SmtpTarget,
  delivery: Delivery,
  environment: Environment,
  signal: AbortSignal,
): Promise<MailOutcome> {
  const to = [server.to].flat().filter((reader) => delivery.deferred?.includes(reader) !== false)
  if (to.length === 0) return { deferred: [], refused: [] }
  const files = await filesOf(delivery, environment, signal)
  for (const choice of typeof files === 'string' ? [files] : [files, 'the mail server has refused it']) {
    signal.throwIfAborted()
    try {
      return outcomeOf(to, await sendMail({ ...server, to }, resultMail(delivery, choice), mailTimeoutMs))
    } catch (error) {
      const { rejectedErrors = [], command, responseCode } = error as MailError
      if (rejectedErrors.length > 0 && !rejectedErrors.every(refusesSender))
        return outcomeOf(to, rejectedErrors)
      // A refused login or sender is a mistake in the configuration, so the email waits for its correction.
      if (responseCode !== 552 && !(command === 'DATA' && isPermanent(responseCode))) throw error
    }
  }
  return { deferred: [], refused: to }
}

interface MailError extends Rejection {
  readonly rejectedErrors?: readonly Rejection[]
  readonly command?: string
}

/** Postfix reports a refused sender or client in its reply to each recipient. RFC 3463 has the codes. */
const refusesSender = ({ response = '' }: Rejection): boolean =>
  /^5\d\d[ -]5\.(1\.[78]|7\.\d+) /.test(response) && !/recipient address rejected/i.test(response)

const isPermanent = (responseCode = 0): boolean => responseCode >= 500

/** The server is given the domain in lower case and in Punycode. */
const normal = (address = ''): string => address.replace(/[^@]*$/, (domain) => domainToASCII(domain))

function outcomeOf(to: readonly string[], rejections: readonly Rejection[]): MailOutcome {
  const among = (some: readonly Rejection[] = []): string[] =>
    to.filter((reader) => some.some(({ recipient }) => normal(recipient) === normal(reader)))
  const { deferred, refused } = Object.groupBy(rejections, ({ responseCode }) =>
    isPermanent(responseCode) ? 'refused' : 'deferred',
  )
  return { deferred: among(deferred), refused: among(refused) }
}

function resultMail(delivery: Delivery, files: NonNullable<Mail['attachments']> | string): Mail {
  const { runId, title, asOfMs, timeZone = 'UTC', link, results, isStale = false } = delivery
  const { sources = [], unchangedSinceMs } = delivery
  const timeOf = (atMs: number): string =>
    new Date(atMs).toLocaleString('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' })
  const time = timeOf(asOfMs)
  const unchanged = unchangedSinceMs === undefined ? undefined : `unchanged since ${timeOf(unchangedSinceMs)}`
  const lines = [
    ...(unchanged === undefined ? [] : [`The result is ${unchanged}.`]),
    isStale
      ? `The report could not be updated. Its last result is from ${time} (${timeZone}). The next result will be sent as usual.`
      : `Data from ${time} (${timeZone}).`,
    ...(sources.length > 1 ? sources : []).map(
      ({ name, changedMs }) => `${name} last changed on ${timeOf(changedMs)}.`,
    ),
    ...results.map(
      ({ task, batch, isWhole }) =>
        `${results.length > 1 ? `${task}: ` : ''}${batch.rows} ${batch.rows === 1 ? 'row' : 'rows'}${isWhole ? '' : ' added or changed'}.`,
    ),
    ...(typeof files === 'string' && !isStale ? [`No file is attached, because ${files}.`] : []),
    ...(link === undefined ? [] : [`The latest result: ${link}`]),
  ]
  return {
    key: hash('sha256', runId).slice(0, 32),
    subject: `${title.replaceAll(/\s+/g, ' ')}${isStale ? `: not updated since ${time}` : unchanged ? `: ${unchanged}` : `, ${time}`}`,
    text: lines.join('\n'),
    hidesRecipients: true,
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
