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

/** Servers have no common codes for these refusals, so only their words show them. */
const sizeOrTools =
  /HTTP 413|context|too (long|large)|prompt length|number of tokens|max_new_tokens|tool|function.call/i

function refusesSizeOrTools({ code, message }: Fault): boolean {
  return code === 'model-request-rejected' && sizeOrTools.test(message)
}

/** Exploring adds profiles and tools to the prompts, which a local server may refuse. */
async function generate(team: Team, input: GenerationRequest): Promise<Partial<Generation>> {
  const generateQuery = input.mode === 'loop' ? generateInLoop : generateInDiscussion
  const attempt = input.sources === undefined ? generateQuery : generateDefinition
  try {
    return await attempt(team, input)
  } catch (error) {
    const hasTools = input.explores !== false && input.sharesNoValues !== true
    if (!hasTools || !Fault.is(error) || !refusesSizeOrTools(error)) throw error
    const note = `The model's server refused the size or the tools of a prompt, so the agents tried again without exploring the data. ${error.message}`
    await team.send('checks', [], note)
    team.withdrawTools()
    const { check, ...result } = await attempt(team, { ...input, explores: false })
    return { ...result, ...(check && { check: { ...check, warnings: [note, ...check.warnings] } }) }
  }
}

export const generationWorkflow = defineWorkflow(
  'agents-generation',
  async (flow, input: GenerationRequest): Promise<void> => {
    const team = new Team(flow, input)
    try {
      await team.finish(withLimitWarning(await generate(team, input), input))
    } catch (error) {
      const fault = Fault.wrap(error, 'generation-failed', 'Cannot generate the pipeline')
      const advice = refusesSizeOrTools(fault) ? ' Generation needs a context of 32,768 tokens.' : ''
      await team.finish({ status: 'failed', error: `${fault.message}. ${fault.hint}${advice}` })
    }
  },
  { version: 2 },
)
