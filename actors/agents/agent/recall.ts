// The tool with which a model searches the turns and notes that are no longer in its context.
import { bytesOf } from './input.ts'
import { withoutNote } from './request.ts'
import { turnsOf } from './state.ts'
import { ToolOutput } from './tool-output.ts'
import type { HistoryReader } from './archive.ts'
import type { Ref } from 'troupe'
import type { Entry } from './state.ts'
import type { AgentNote, Tool } from './types.ts'

const passageLength = 1_200
/** Passages overlap, so that a sentence at a boundary is whole in one of them. */
const passageStride = 1_000
const passagesReturned = 5

export const recallTool: Tool = {
  description: 'Search earlier messages, attached text and notes that you can no longer see.',
  parameters: { type: 'object', properties: { words: { type: 'string' } }, required: ['words'] },
  isIdempotent: true,
  // The passages include the notes of staff and the raw errors of tools.
  run: async ({ words }, { self, signal }) =>
    ToolOutput.forStaff(
      await (self.ref as unknown as Ref<{ recall(words: unknown): string[] }>).ask('recall', words, {
        signal,
      }),
    ),
}

function textOf({ task, run }: Entry): string {
  const files = (task.files ?? []).filter(({ url }) => url.startsWith('data:text/'))
  return [
    `user: ${task.prompt}`,
    ...files.map(({ url }) => bytesOf(url).toString()),
    ...run.transcript.map(({ role, content }) => `${role}: ${withoutNote(content as string)}`),
  ].join('\n')
}

/** The index is built for each search, so that turns without a search cost nothing more. */
export async function recall(
  self: HistoryReader<['archived', 'remembered']>,
  words: string,
): Promise<string[]> {
  const { digest, archive } = self.state
  const texts = turnsOf(self.state)
    .slice(0, (digest?.turns ?? 0) - (archive?.turns ?? 0))
    .map(textOf)
  let before: string | undefined
  do {
    const { events, next } = await self.history({ events: ['archived', 'remembered'], before })
    for (const event of events) {
      const payload = event.payload as Entry[] | AgentNote
      texts.push(
        ...(Array.isArray(payload) ? payload.map(textOf) : [`From ${payload.from}: ${payload.text}`]),
      )
    }
    before = next ?? undefined
  } while (before !== undefined)
  const passages: string[] = []
  for (const text of texts)
    for (let start = 0; start < text.length; start += passageStride)
      passages.push(text.slice(start, start + passageLength).toWellFormed())
  const { openSearchIndex } = await import('troupe/search')
  using index = await openSearchIndex()
  for (const [id, text] of passages.entries()) index.put({ id: String(id), text })
  const hits = await index.search(words, { match: 'any', limit: passagesReturned })
  return hits.map(({ id }) => passages[Number(id)] ?? '')
}
