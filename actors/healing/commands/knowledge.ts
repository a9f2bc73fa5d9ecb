// Commands for runbooks and explanations.
import { Fault, defineCommand, param } from 'troupe'
import type { AppCommand } from 'troupe'
import type { Explanation } from '../knowledge/explain.ts'
import type { Runbook } from '../knowledge/store.ts'
import type { Context } from './context.ts'

/** The size of one runbook. */
const runbookBytesMax = 65_536

const nameParameter = param.text('runbook name')

export const knowledgeCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'healing explain',
    summary: 'Explain an incident or answer a question, citing similar incidents and runbooks.',
    role: 'view',
    examples: ['healing explain 3', 'healing explain why does the cache leak'],
    parameters: {
      about: param.optional(param.words('an incident number or a question; default the latest incident')),
      noSummary: param.flag('do not call the model'),
    },
    async run({ about = '', noSummary }, { app, signal }: Context): Promise<Explanation> {
      const { store } = app.state
      const { explain } = await import('../knowledge/explain.ts')
      const model = noSummary ? undefined : app.config.model
      if (/\D/.test(about)) return explain(app.state, about, model, signal)
      const incident =
        about === '' ? (await store.ref.ask('incidents'))[0] : (await store.incident(Number(about))).incident
      return incident === undefined
        ? { facts: ['There are no incidents.'], citations: [] }
        : explain(app.state, incident, model, signal)
    },
    render({ facts, citations, summary, summaryError }) {
      const sources = citations.map(
        ({ id, title, excerpt }) => `[${id}] ${title}\n${excerpt.replaceAll(/^/gm, '  ')}`,
      )
      if (sources.length === 0) sources.push('No similar incident or runbook was found.')
      return [facts.join('\n'), summary ?? summaryError ?? [], ...sources].flat().join('\n\n')
    },
  }),
  defineCommand({
    name: 'healing runbook add',
    summary: 'Add or replace a runbook in Markdown or plain text.',
    role: 'operate',
    parameters: {
      file: param.content('the runbook'),
      name: param.option(param.text('default the file name')),
    },
    async run({ file, name: given }, { app }: Context) {
      const name = given ?? file.name.replace(/^.*[/\\]/, '').replace(/\.\w+$/, '')
      if (!/^[\p{L}\p{N}].{0,99}$/u.test(name)) throw invalid('it needs a --name of up to 100 characters')
      if (file.bytes.length > runbookBytesMax) throw invalid(`it has more than ${runbookBytesMax} bytes`)
      const text = file.text().replaceAll(/\r\n?/g, '\n')
      if (text.trim() === '' || text.includes('\0')) throw invalid('it contains no text')
      const title = /^#+ +(.{1,200})/m.exec(text)?.[1]?.trim() ?? name
      await app.state.store.commit({ type: 'runbooks', key: name, value: { name, title, text } })
      return { name, title }
    },
  }),
  defineCommand({
    name: 'healing runbook ls',
    summary: 'List the runbooks.',
    role: 'view',
    run: async (_, { app }: Context) =>
      (await app.state.store.ref.ask('runbooks')).map(({ name, title }) => ({ name, title })),
  }),
  defineCommand({
    name: 'healing runbook show',
    summary: 'Print a runbook.',
    role: 'view',
    parameters: { name: nameParameter },
    run: ({ name }, context: Context) => findRunbook(context, name),
    render: ({ text }) => text,
  }),
  defineCommand({
    name: 'healing runbook remove',
    summary: 'Remove a runbook.',
    role: 'operate',
    parameters: { name: nameParameter },
    async run({ name }, context: Context) {
      await findRunbook(context, name)
      await context.app.state.store.commit({ type: 'runbooks', key: name })
      return { removed: name }
    },
  }),
]

async function findRunbook({ app }: Context, name: string): Promise<Runbook> {
  const runbook = (await app.state.store.ref.ask('runbooks')).find((one) => one.name === name)
  if (runbook !== undefined) return runbook
  throw new Fault('runbook-unknown', `Cannot find the runbook "${name}"`, {
    hint: 'List them with "healing runbook ls".',
  })
}

function invalid(problem: string): Fault {
  return new Fault('runbook-invalid', `Cannot add the runbook: ${problem}`, {
    hint: 'Use one named text file for each problem.',
  })
}
