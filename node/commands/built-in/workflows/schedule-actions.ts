// schedule run, schedule pause and schedule resume.
import { defineCommand } from '../../framework/define.ts'
import { path } from '../../framework/parameters.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { isCron } from '../../../features/patterns/cron.ts'
import { lookupRef } from '../../../../runtime/messaging/ref.ts'
import type { Command } from '../../framework/define.ts'

export const scheduleActions: readonly Command[] = [
  action('run', 'Run a cron job once, now. Its schedule stays as it is.', 'will run now'),
  action('pause', "Skip a cron job's occurrences until it is resumed.", 'is paused'),
  action('resume', 'Let a paused cron job run again, from its next occurrence.', 'runs again'),
]

function action(message: string, summary: string, outcome: string): Command {
  return defineCommand<{ readonly schedule: string }, { readonly path: string }>({
    name: `schedule ${message}`,
    summary,
    role: 'operate',
    parameters: { schedule: path('path of the schedule, as "schedule ls" shows it') },
    examples: [`schedule ${message} nightly/report`],
    view: { print: (done, style) => style.safe(`${done.path} ${outcome}.`, 500) },
    async run({ schedule }, { node }) {
      const { definition } = node.entityManager.register.find(schedule) ?? {}
      if (definition === undefined || !isCron(definition))
        throw new Fault(
          'argument-invalid',
          `Cannot ${message} "${escapeText(schedule, 120)}": it is no cron job`,
          {
            hint: 'See the schedules with "schedule ls".',
          },
        )
      await lookupRef(node.runtime.host, schedule).ask(message)
      return { path: schedule }
    },
  })
}
