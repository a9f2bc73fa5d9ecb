// Lists, replays and discards the dead letters in a node's journal. Listing activates nothing.
import { isLetterKey, letterPages, readLetter } from '../../../../runtime/durable/reliable/stored-letters.ts'
import { letterName } from '../../../../runtime/protocol/system-messages.ts'
import { unwrapped } from '../../../../runtime/protocol/call-message.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { isPath } from '../../../../runtime/contracts/path.ts'
import { isUnder } from '../../framework/dispatch/actor-lookup.ts'
import type { LetterRequest } from '../../../../runtime/durable/reliable/letter-replay.ts'
import type { LetterAddress } from '../../../../runtime/durable/reliable/stored-letters.ts'
import type { ThreadContext } from '../../framework/context.ts'
import type { DeadLetterView } from '../../framework/format/dead-letter-view.ts'

const storedReason = 'handler-failed'
const receiversAtOnce = 64
const requestTimeoutMs = 30_000

interface Filter {
  readonly path: string | undefined
  readonly reason: string | undefined
}

/** The id of a stored letter is `PATH:KEY`, so any node can reach its receiver. */
export function addressOf(id: string | undefined): LetterAddress | undefined {
  const [, path = '', key] = /^(.+):(\w+)$/.exec(id ?? '') ?? []
  return isPath(path) && isLetterKey(key) ? { path, key } : undefined
}

/** The newest matching letters, and the number of all that match. */
export async function listStored(
  local: ThreadContext,
  filter: Filter,
  limit: number,
): Promise<{ letters: DeadLetterView[]; count: number }> {
  let [newest, count] = [[] as LetterAddress[], 0]
  for await (const page of matchingPages(local, filter)) {
    newest = [...newest, ...page].slice(-limit)
    count += page.length
  }
  const views = await Array.fromAsync(newest, (address) => describe(local, address))
  const letters = views.filter((view) => view !== undefined)
  return { letters, count: count - views.length + letters.length }
}

/** @returns whether the letter was still stored @throws {Fault} that of the handler, after which the letter stays */
export async function actOnStored(
  { runtime }: ThreadContext,
  action: LetterRequest['action'],
  { path, key }: LetterAddress,
): Promise<boolean> {
  const request: LetterRequest = { action, key }
  return (await refAt(runtime.host, path).startAsk(letterName, request, requestTimeoutMs).promise) === true
}

/** Each receiver gets its letters in order. @returns the ids of the letters that have ended, and how many have failed */
export async function actOnAllStored(
  local: ThreadContext,
  action: LetterRequest['action'],
  filter: Filter,
  signal: AbortSignal,
): Promise<{ ids: string[]; failed: number }> {
  const result = { ids: [] as string[], failed: 0 }
  for await (const page of matchingPages(local, filter)) {
    const receivers = Map.groupBy(page, ({ path }) => path).values()
    const work = async (): Promise<void> => {
      for (const addresses of receivers)
        for (const address of addresses) {
          signal.throwIfAborted()
          try {
            if (await actOnStored(local, action, address)) result.ids.push(idOf(address))
          } catch {
            result.failed++
          }
        }
    }
    await Promise.all(Array.from({ length: receiversAtOnce }, work))
  }
  return result
}

/** Only the main thread answers, and it leaves out the copies of entities that another node hosts. */
async function* matchingPages(
  { runtime, entityManager }: ThreadContext,
  { path: root, reason = storedReason }: Filter,
): AsyncGenerator<LetterAddress[]> {
  const { durability } = runtime.host
  if (durability === undefined || entityManager === undefined || reason !== storedReason) return
  for await (const page of letterPages(durability))
    yield page.filter(({ path }) => isUnder(path, root) && !entityManager.stuck.isElsewhere(path))
}

async function describe(local: ThreadContext, address: LetterAddress): Promise<DeadLetterView | undefined> {
  const { durability } = local.runtime.host
  const letter = durability && (await readLetter(durability, address))
  return (
    letter && {
      id: idOf(address),
      at: new Date(letter.atMs).toISOString(),
      reason: storedReason,
      path: address.path,
      message: unwrapped(letter).name,
      from: letter.from,
      payload: local.operator.plain(unwrapped(letter).payload) ?? null,
      fault: `${letter.fault.code}: ${letter.fault.message}`,
      isStored: true,
    }
  )
}

function idOf({ path, key }: LetterAddress): string {
  return `${path}:${key}`
}
