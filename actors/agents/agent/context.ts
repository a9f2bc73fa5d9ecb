// Keeps a conversation within the model's context: a digest replaces its oldest turns.
import { sizeOf } from './archive.ts'
import { checkTexts } from './input.ts'
import { historyOf, withoutNote } from './request.ts'
import { oncePerTurn } from './state.ts'
import { filesLength } from './tool-output.ts'
import { repliesOf } from './view.ts'
import type { RequestInput } from './request.ts'
import type { Digest, Entry } from './state.ts'
import type { ToolContext } from './types.ts'

/** Characters of earlier turns that an agent sends to its model. */
export const contextLengthDefault = 400_000
/** Characters of JSON in the turns that an agent sends to its model whole, with their files and whole results. */
const contextStoredLengthMax = 2_400_000
/** The default room for a digest's summary, and for its calls. Every snapshot has the digest, so it stays small. */
const digestPartLength = 12_000

export type Context = Pick<RequestInput, 'digest' | 'earlier'>

/** An image or a PDF takes far fewer tokens than its encoding suggests. */
const turnLength = oncePerTurn(({ task, run }) => {
  const files = [...(task.files ?? []), ...Object.values(run.files ?? {}).flat()]
  const texts = files.filter(({ url }) => url.startsWith('data:text/'))
  const textBytes = filesLength(texts) * 0.75
  const mediaLength = (filesLength(files) - filesLength(texts) + (task.uploadedLength ?? 0)) / 50
  return task.prompt.length + JSON.stringify(run.transcript).length + textBytes + mediaLength
})

export const lengthOf = ({ digest, earlier }: Context): number =>
  earlier.reduce((sum, turn) => sum + turnLength(turn), digest ? JSON.stringify(digest).length : 0)

/** Keeps both ends, because the start of a conversation usually says what it is about. */
const clip = (text: string, length: number): string =>
  text.length <= length
    ? text
    : `${text.slice(0, length / 2)} […] ${text.slice(text.length - length / 2)}`.toWellFormed()

/** Leaves room for many more turns, so that the provider's prompt cache stays valid meanwhile. */
export async function fitContext(
  { spec, digest, earlier }: RequestInput,
  lengthMax: number,
  context: ToolContext,
): Promise<Context> {
  if (lengthOf({ digest, earlier }) <= lengthMax && sizeOf(earlier) <= contextStoredLengthMax)
    return { digest, earlier }
  let kept = 0
  let stored = 0
  // The latest turn may take all of the room that the digest leaves.
  const shareOf = (index: number) => (index === earlier.length - 1 ? 0.6 : 0.4)
  const cut =
    earlier.findLastIndex(
      (turn, index) =>
        (kept += turnLength(turn)) > lengthMax * shareOf(index) ||
        (stored += sizeOf([turn])) > contextStoredLengthMax / 2,
    ) + 1
  const old = earlier.slice(0, cut)
  const messages = historyOf(earlier, cut)
  const excerpts = messages.flatMap(({ role, content }) => {
    const text = Array.isArray(content)
      ? content.map((part) => ('text' in part ? part.text : '[file]')).join(' ')
      : content
    return role === 'tool' || !text ? [] : [`${role}: ${clip(text, role === 'user' ? 600 : 200)}`]
  })
  const before = digest?.summary ?? ''
  const summary = spec.compact
    ? await spec.compact({ summary: before, messages }, context)
    : [before, ...excerpts].join('\n').slice(0, 200_000)
  checkTexts({ 'the result of compact': summary })

  const partLength =
    spec.contextLengthMax === undefined ? Math.min(lengthMax / 5, digestPartLength) : lengthMax / 5
  const calls = [...(digest?.calls ?? []), ...old.flatMap(callsOf)]
  const counts = new Map(digest?.counts)
  // Approved calls keep their details longest.
  for (let length = JSON.stringify(calls).length; length > partLength && calls.length > 0;) {
    for (const call of calls.splice(
      Math.max(
        0,
        calls.findIndex(({ isApproved }) => !isApproved),
      ),
      1,
    )) {
      counts.set(call.tool, (counts.get(call.tool) ?? 0) + 1)
      length -= JSON.stringify(call).length + 1
    }
  }
  const turns = (digest?.turns ?? 0) + cut
  return {
    digest: { turns, summary: clip(summary, partLength), calls, counts: [...counts] },
    earlier: earlier.slice(cut),
  }
}

/** The results of a failed turn are left out, because a provider may have refused them. */
export function callsOf({ task, run }: Entry): Digest['calls'] {
  // The details have the results that `toModelOutput` hides from the model.
  const own = repliesOf(task.id, { ...run, details: {} })
    .flatMap(({ calls }) => calls)
    .map(({ tool, arguments: json, result, decision }) => {
      const shown = run.status === 'failed' && result?.startsWith('Error:') === false ? 'it ran' : result
      return {
        tool,
        text: `${clip(json, 300)} → ${clip(withoutNote(shown ?? 'stopped; it may have run'), 200)}`,
        isApproved: decision?.isApproved === true,
      }
    })
  return [...(task.abandonedCalls ?? []), ...own]
}
