// Turns a request into a checked pipeline, and records the result or the failure.
import { Fault, defineWorkflow } from 'troupe'
import { generateDefinition } from './definition.ts'
import { generateInDiscussion } from './discussion.ts'
import { generateInLoop } from './loop.ts'
import { Team } from './team.ts'
import type { Generation, GenerationRequest } from './record.ts'

/** Only decides whether a warning is added. The effect states the mode and the schedule in any case. */
const mayWantModeOrSchedule =
  /append|upsert|increment|schedul|\b(every|daily|hourly|nightly|keep|add|new rows)\b|добав|допис|дополн|обновл|расписан|ежедн|еженед|ежечас|кажд\S+ (день|час|недел|утр|ноч)/i

function withLimitWarning(
  result: Partial<Generation>,
  { isFull, request }: GenerationRequest,
): Partial<Generation> {
  const { check } = result
  if (check === undefined || isFull === true || !mayWantModeOrSchedule.test(request)) return result
  const warning =
    'This pipeline replaces its target and has no schedule. With the option "full", the request chooses the mode, cursor and schedule'
  return { ...result, check: { ...check, warnings: [...check.warnings, warning] } }
}

export const generationWorkflow = defineWorkflow(
  'agents-generation',
  async (flow, input: GenerationRequest): Promise<void> => {
    const team = new Team(flow, input)
    const generateQuery = input.mode === 'loop' ? generateInLoop : generateInDiscussion
    const generate = input.sources === undefined ? generateQuery : generateDefinition
    try {
      await team.finish(withLimitWarning(await generate(team, input), input))
    } catch (error) {
      const { message, hint } = Fault.wrap(error, 'generation-failed', 'Cannot generate the pipeline')
      await team.finish({ status: 'failed', error: `${message}. ${hint}` })
    }
  },
  { version: 2 },
)
