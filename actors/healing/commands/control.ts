// Commands that switch the loop and request actions.
import { Fault, defineCommand, param } from 'troupe'
import { record } from '../../shared/schemas.ts'
import { parseSetting, settingInvalid } from '../../shared/settings.ts'
import { healingBudgetMax, modes } from '../config.ts'
import { newIncident } from '../incident.ts'
import { optionOf } from '../plan/options.ts'
import { planRequest } from '../plan/policy.ts'
import { voteOn } from '../plan/votes.ts'
import type { AppCommand } from 'troupe'
import type { UpgradeBaseline } from '../execute/upgrade.ts'
import type { Finding } from '../finding.ts'
import type { Context } from './context.ts'

/** Characters in the JSON arguments of a requested healing action. */
const actionArgsLengthMax = 2_048

export interface Requested {
  readonly incident: number
  readonly title: string
  /** The proposal that must pass first. */
  readonly proposal: string | null
}

export const controlCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'healing mode',
    summary: 'Let the loop repair (auto), only report (observe), or stop it and interrupt its actions (off).',
    role: 'operate',
    parameters: { mode: param.choice('auto, observe or off', modes) },
    async run({ mode }, { app }: Context) {
      await app.state.store.commit({ type: 'controls', value: { mode } })
      return { mode }
    },
  }),
  defineCommand({
    name: 'healing actions',
    summary: 'List the available actions and their outcomes so far.',
    role: 'view',
    async run(_, { app }: Context) {
      const history = await app.state.store.ref.ask('attempts')
      return Array.from(app.state.actions.values(), ({ name, risk, undo }) => {
        const own = history.filter(({ action }) => action === name)
        const succeeded = own.filter(({ outcome }) => outcome === 'succeeded').length
        return {
          name,
          risk: app.config.risk[name] ?? risk,
          canUndo: undo !== undefined,
          attempts: own.length,
          succeeded,
        }
      })
    },
  }),
  defineCommand({
    name: 'healing run',
    summary: 'Request an action. A high-risk action waits for a vote.',
    role: 'operate',
    examples: ['healing run add-node', 'healing run resize {actor:"workers",size:8}'],
    parameters: {
      action: param.text('a name from "healing actions"'),
      args: param.optional(param.json('its arguments')),
    },
    run: ({ action, args }, context: Context) => request(context, action, args ?? {}),
    render: requestText,
  }),
  defineCommand({
    name: 'healing budget',
    summary: 'Propose how many low-risk actions may run per hour without a vote.',
    role: 'operate',
    parameters: { budget: param.count('actions per hour', { min: 0, max: healingBudgetMax }) },
    run: ({ budget }, context: Context) => request(context, 'set-budget', { budget }),
    render: requestText,
  }),
  defineCommand({
    name: 'healing upgrade',
    summary: "Propose a rolling upgrade of the provider's nodes, which rolls back if new failures appear.",
    role: 'operate',
    parameters: { release: param.text('a release that the provider knows') },
    run: ({ release }, context: Context) => request(context, 'upgrade', { release }),
    render: requestText,
  }),
  defineCommand({
    name: 'healing rollback',
    summary: 'Propose a return to the release before the last successful upgrade.',
    role: 'operate',
    async run(_, context: Context) {
      const attempts = (await context.app.state.store.ref.ask('incidents')).flatMap(
        (incident) => incident.attempts,
      )
      const last = attempts.find(
        ({ option, outcome }) => option.action === 'upgrade' && outcome === 'succeeded',
      )
      const release = (last?.before as UpgradeBaseline | undefined)?.nodes.at(-1)?.release
      if (release !== undefined) return request(context, 'upgrade', { release, isRollback: true })
      throw new Fault('release-unknown', 'Cannot roll back: no upgrade is on record', {
        hint: 'Name the release with "healing upgrade".',
      })
    },
    render: requestText,
  }),
]

async function request({ app, caller }: Context, name: string, given: unknown): Promise<Requested> {
  const { state: service, config } = app
  if (JSON.stringify(given).length > actionArgsLengthMax)
    throw settingInvalid('args', `they have more than ${actionArgsLengthMax} characters`)
  const args = parseSetting(`${name}.args`, record, given ?? {})
  const option = optionOf(config, service.action(name), { args })
  if ((await service.store.view()).mode === 'off')
    throw new Fault('healing-off', `Cannot run "${name}": healing is off`, {
      hint: 'Run "healing mode auto" first.',
    })
  if (['upgrade', 'add-node', 'remove-node', 'restart-node'].includes(name)) await service.findProvider()
  const { title } = option
  const atMs = app.clock.wall()
  const cause: Finding = {
    kind: 'request',
    subject: title,
    node: app.nodeName,
    severity: 'info',
    summary: title,
    value: 0,
  }
  const draft = { ...newIncident({ cause, effects: [] }, atMs, caller.id), options: [option] }
  const incident = await service.store.save(planRequest(draft, atMs))
  const attempt = incident.attempts.find(({ phase }) => phase === 'voting')
  if (attempt !== undefined) await voteOn(app, incident, attempt)
  return { incident: incident.id, title, proposal: attempt?.id ?? null }
}

function requestText({ incident, title, proposal }: Requested): string {
  const vote = proposal === null ? '' : `It needs a vote: proposal vote ${proposal} yes\n`
  return `Requested: ${title}\n${vote}Follow it with: healing incident ${incident}`
}
