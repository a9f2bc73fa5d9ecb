// Reports, mutes and bans. Each is in the ledger before the command returns.
import { param } from 'troupe'
import { identity } from 'troupe/identity'
import { ledger } from 'troupe/ledger'
import { checkText, fail, nameKey, quote } from '../text.ts'
import { operation } from './operation.ts'
import { ownPupil } from './own-pupil.ts'
import { userName } from './parameters.ts'
import type { Operation, OperationContext } from './operation.ts'

/** Open reports by one academy user. */
const openReportsMax = 10

const reasonText = param.words('the reason')
const duration = param.duration('how long', { min: 1_000, max: 365 * 86_400_000 })

export async function recordModeration(
  { coordinator, user, requestId }: OperationContext,
  action: string,
  subject: string,
  data: Record<string, unknown> = {},
): Promise<{ ledgerEntry: number }> {
  const { index } = await ledger(coordinator.node).append({
    id: requestId,
    kind: `academy.${action}`,
    actor: user.id,
    subject,
    data,
  })
  return { ledgerEntry: index }
}

/** Returns the user's exact name. */
async function setMute(given: string, mutedUntilMs: number, context: OperationContext): Promise<string> {
  const { world, user, findUser, transact } = context
  const name = await (user.isAdmin ? findUser(given) : ownPupil(given, context))
  await transact(() => {
    const row = world.users.get(name)
    if (!user.isAdmin && row?.isMutedByTeacher !== true && (row?.mutedUntilMs ?? 0) > world.clock.wall())
      fail('owner-denied', `An administrator has muted ${name}`, 'Ask an administrator to change it.')
    world.users.update(name, { mutedUntilMs, isMutedByTeacher: !user.isAdmin })
  })
  return name
}

export const moderationOperations: readonly Operation[] = [
  operation({
    name: 'academy report',
    summary: 'Report an avatar, user, entity or publication to the administrators.',
    role: 'player',
    route: 'POST /reports',
    parameters: { subject: param.text('its name or ID'), reason: reasonText },
    async run(input, context) {
      const { world, user, requestId, transact } = context
      const [subject, reason] = [checkText(input.subject), checkText(input.reason)]
      const { id } = await transact(() => {
        const row =
          world.avatars.group(`name ${nameKey(subject)}`)[0] ??
          world.entities.get(subject) ??
          world.library.get(subject)
        const owner = row?.owner ?? world.users.get(subject)?.id
        if (owner === undefined)
          fail(
            'subject-unknown',
            `There is nothing named ${quote(subject)}`,
            'Name an avatar, user, entity or publication.',
          )
        if (world.reports.count(user.id) >= openReportsMax)
          fail('reports-full', `You have ${openReportsMax} open reports`, 'Wait until they are resolved.')
        world.checkSpace()
        return world.reports.put({
          id: requestId,
          reporter: user.id,
          subject,
          owner,
          reason,
          atMs: world.clock.wall(),
        })
      })
      return { id, ...(await recordModeration(context, 'report', subject, { id, reason })) }
    },
  }),
  operation({
    name: 'academy reports',
    summary: 'List the open reports.',
    role: 'admin',
    route: 'GET /reports',
    run: (_, { world }) => world.reports.all(),
  }),
  operation({
    name: 'academy resolve',
    summary: 'Close a report.',
    role: 'admin',
    route: 'DELETE /reports/:id',
    parameters: { id: param.text('report ID') },
    async run({ id }, context) {
      const { reports } = context.world
      const subject = await context.transact(() => {
        const report =
          reports.get(id) ??
          fail('report-unknown', `There is no open report ${quote(id)}`, 'See "academy reports".')
        reports.delete(id)
        return report.subject
      })
      return recordModeration(context, 'resolve', subject, { id })
    },
  }),
  operation({
    name: 'academy mute',
    summary:
      "Stop a user and the user's avatars from chatting, building and publishing. Teachers mute their own pupils.",
    role: 'teacher',
    route: 'PUT /users/:name/mute',
    parameters: { name: userName, reason: reasonText, for: param.optionOr(duration, 3_600_000) },
    async run(input, context) {
      const reason = checkText(input.reason)
      const name = await setMute(input.name, context.world.clock.wall() + input.for, context)
      return recordModeration(context, 'mute', name, { reason, durationMs: input.for })
    },
  }),
  operation({
    name: 'academy unmute',
    summary: 'End a mute.',
    role: 'teacher',
    route: 'DELETE /users/:name/mute',
    parameters: { name: userName },
    async run(input, context) {
      const name = await setMute(input.name, 0, context)
      return recordModeration(context, 'unmute', name)
    },
  }),
  operation({
    name: 'academy ban',
    summary: "Lock a user out and stop the user's avatars.",
    role: 'admin',
    route: 'PUT /users/:name/ban',
    parameters: { name: userName, reason: reasonText, for: param.option(duration) },
    async run(input, context) {
      const reason = checkText(input.reason)
      const { id: name } = await identity(context.coordinator.node).ban(input.name, reason, input.for)
      await context.coordinator.users.refresh()
      return recordModeration(context, 'ban', name, { reason, durationMs: input.for ?? null })
    },
  }),
  operation({
    name: 'academy unban',
    summary: 'End a ban.',
    role: 'admin',
    route: 'DELETE /users/:name/ban',
    parameters: { name: userName },
    async run(input, context) {
      const { id: name } = await identity(context.coordinator.node).unban(input.name)
      await context.coordinator.users.refresh()
      return recordModeration(context, 'unban', name)
    },
  }),
]
