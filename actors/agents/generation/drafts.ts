// The steps that both ways of generating share: earlier examples, a draft's checks, and the resulting pipeline.
import { redactPii } from 'troupe/pipelines'
import { checker, checkerPath } from '../data/checker.ts'
import { assemble, lastTask, tablesOf } from '../data/draft.ts'
import { maskQuoted } from '../data/masking.ts'
import { suggestSettings } from '../data/schema.ts'
import { history } from './history.ts'
import type { CheckReport } from '../data/check.ts'
import type { Draft } from '../data/draft.ts'
import type { Plan } from './answers.ts'
import type { Generation, GenerationRequest } from './record.ts'
import type { Recipients, Team } from './team.ts'

/** Time for all checks of one generated draft. */
export const draftCheckMsMax = 1_800_000
export const truncatedError =
  'The code was cut off at the output limit. Reply with less text, or raise the setting agents.outputTokens'

export type WrittenDraft = Draft & { readonly isTruncated: boolean }

export async function recallExamples(team: Team, { project, request }: GenerationRequest): Promise<string[]> {
  const examples = await team.step('recall', ({ entity }) =>
    entity(history, project).ask('recall', request, { timeoutMs: 120_000 }),
  )
  return examples.map((example) => `Approved earlier for "${example.request}":\n${example.sql}`)
}

export async function checkAndReport(
  team: Team,
  input: GenerationRequest,
  plan: Plan,
  draft: WrittenDraft,
  to: Recipients,
): Promise<CheckReport> {
  const { project, source, caseCount, sharesNoValues } = input
  const check: CheckReport = draft.isTruncated
    ? { error: truncatedError, warnings: [], casesPassed: 0 }
    : await team.work('checks', ({ lookup, node, signal }) =>
        lookup(checker, `${checkerPath}/${node.name}`).ask(
          'check',
          {
            project,
            source,
            draft,
            caseCount,
            sharesNoValues,
            pipeline: resultOf(input, plan, draft).pipeline,
          },
          { signal, timeoutMs: draftCheckMsMax },
        ),
      )
  await team.send(
    'checks',
    to,
    check.error ??
      [
        `The draft ran on the source and passed ${check.casesPassed} of ${caseCount} adversarial inputs.`,
        ...(sharesNoValues ? [] : check.warnings).map((warning) =>
          maskQuoted(redactPii(warning), JSON.stringify([resultOf(input, plan, draft), input.tables])),
        ),
      ].join('\n'),
  )
  return check
}

export function resultOf(input: GenerationRequest, plan: Plan, draft: Draft): Partial<Generation> {
  const name = input.name ?? plan.name ?? 'generated'
  const checked = assemble(draft, input.tables)
  const load = {
    inputs: [lastTask(checked)],
    write: input.target ?? { path: `output/${name}.csv`, escapeFormulas: true },
  }
  return {
    pipeline: { name, description: input.request.slice(0, 500), tasks: { ...checked.tasks, load } },
    suggestions: suggestSettings([...tablesOf(draft.sql, input.tables).values()]),
  }
}
