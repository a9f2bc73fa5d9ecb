// HTTP and process checks.
import { readFile } from 'node:fs/promises'
import * as v from 'valibot'
import { object, whole } from '../../shared/schemas.ts'
import { headers, listOf, parseSetting, text, texts, url } from '../../shared/settings.ts'
import { errorText } from '../../shared/values.ts'
import { remedies } from './remedies.ts'
import type { AppContext } from 'troupe'
import type { Remedy } from '../finding.ts'

export interface Check {
  readonly name: string
  readonly url?: string | undefined
  readonly headers: Readonly<Record<string, string>>
  /** Default: any status below 400. */
  readonly status?: number | undefined
  readonly pidFile?: string | undefined
  readonly timeoutMs: number
  /** The least time between two runs. By default it runs for each sample. */
  readonly intervalMs: number
  /** For how long after the node's start a check that has never passed may fail. */
  readonly graceMs: number
  /** Default: every node. */
  readonly node?: string | undefined
  /** The actor that serves it. */
  readonly actor?: string | undefined
  /** A program and its arguments. */
  readonly restart: readonly string[]
  readonly actions: readonly Remedy[]
}

export interface CheckResult {
  readonly check: Pick<Check, 'name' | 'url' | 'actor' | 'restart' | 'actions'>
  readonly tookMs: number
  readonly error: string | undefined
  /** Consecutive failures. */
  readonly failures: number
}

const checkSchema = v.pipe(
  object({
    name: text,
    url: v.optional(url()),
    headers,
    status: v.optional(whole(100, 599)),
    pidFile: v.optional(text),
    timeoutMs: v.optional(whole(1, 60_000), 2_000),
    intervalMs: v.optional(whole(1, 86_400_000)),
    graceMs: v.optional(whole(0, 86_400_000), 30_000),
    node: v.optional(text),
    actor: v.optional(text),
    restart: v.nullish(
      v.pipe(
        v.custom((value) => typeof value !== 'string', 'must be a list of a program and its arguments'),
        texts,
      ),
      [],
    ),
    actions: remedies,
  }),
  v.check(
    (check) => (check.url === undefined) !== (check.pidFile === undefined),
    'must have either url or pidFile',
  ),
  v.transform((check): Check => ({ ...check, intervalMs: check.intervalMs ?? 0 })),
)

export function parseChecks(value: unknown): Check[] {
  const isUnique = v.checkItems<Check[], string>(
    (check, index, all) => all.findIndex(({ name }) => name === check.name) === index,
    'must have a unique name',
  )
  return parseSetting('checks', v.pipe(listOf(checkSchema), isUnique), value)
}

export async function runCheck(
  check: Check,
  last: CheckResult | undefined,
  { clock, signal: stop }: Pick<AppContext, 'clock' | 'signal'>,
): Promise<CheckResult> {
  const startMs = clock.now()
  const error = await clock
    .withTimeout(
      check.timeoutMs,
      (signal) => (check.pidFile === undefined ? httpProblem(check, signal) : pidFileProblem(check.pidFile)),
      stop,
    )
    .catch(errorText)
  const failures = error === undefined ? 0 : (last?.failures ?? 0) + 1
  return { check, tookMs: clock.now() - startMs, error, failures }
}

async function httpProblem(check: Check, signal: AbortSignal): Promise<string | undefined> {
  const response = await fetch(check.url ?? '', { headers: check.headers, signal, redirect: 'manual' })
  await response.body?.cancel()
  const isHealthy = check.status === undefined ? response.status < 400 : response.status === check.status
  return isHealthy ? undefined : `HTTP ${response.status}`
}

async function pidFileProblem(file: string): Promise<string | undefined> {
  const pid = Number.parseInt(await readFile(file, 'utf8'), 10)
  if (!(pid > 0)) return `${file} does not contain a process ID`
  try {
    process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return `process ${pid} is not running`
  }
  // Only Linux tells a zombie or a stopped process from a running one.
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '')
  const state = /^State:\s+([ZT])/m.exec(status)?.[1]
  return state === undefined ? undefined : `process ${pid} is ${state === 'T' ? 'stopped' : 'not running'}`
}
