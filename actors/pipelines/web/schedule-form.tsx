// Edits a pipeline's schedule, and saves the definition as a new version with its comments intact.
import { Field, Form } from 'troupe/inspector'
import { call } from './commands.ts'
import { scheduleZoneOf } from '../definition/pipeline.ts'
import type { ReactNode } from 'react'
import type { Validation } from '../execution/validate.ts'
import type { PipelineDetails } from '../service/pipeline-commands.ts'

type Values = { cron: string; timeZone: string }

export function ScheduleForm({
  project,
  details: { text, version, pipeline },
}: {
  project: string
  details: PipelineDetails
}): ReactNode {
  const zone = scheduleZoneOf(pipeline)
  async function save({ cron = '', timeZone }: Partial<Values>): Promise<void> {
    const definition = (await import('yaml')).parseDocument(text)
    if (cron.trim() === '') definition.delete('schedule')
    else {
      definition.setIn(['schedule', 'cron'], cron.trim())
      if (timeZone !== zone) definition.setIn(['schedule', 'timeZone'], timeZone)
    }
    const changed = definition.toString({ lineWidth: 0 })
    const { issues } = await call<Validation>('pipeline validate', { project, definition: changed })
    const problem = issues.find(({ path }) => path === 'schedule')
    if (problem !== undefined) throw new Error(problem.message)
    await call('pipeline save', {
      project,
      definition: changed,
      baseVersion: version,
      message: 'Change the schedule',
    })
  }
  return (
    <Form<Values> submit="Set schedule" success="Saved as a new version" onSubmit={save}>
      <Field
        key={`cron ${version}`}
        label="When to run"
        name="cron"
        defaultValue={pipeline.schedule?.cron ?? ''}
        hint="Minute, hour, day, month and weekday: 30 7 * * * is daily at 07:30. Leave it empty for no schedule."
      />
      <Field key={`zone ${version}`} label="In the time zone" name="timeZone" defaultValue={zone} required />
    </Form>
  )
}
