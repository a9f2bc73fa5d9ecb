// The teacher's page: classes with their live progress, and the lessons.
import { useState } from 'react'
import {
  Button,
  Card,
  Code,
  Field,
  Form,
  Loaded,
  Notice,
  Page,
  Row,
  Table,
  Tabs,
  call,
  download,
  formatTime,
  href,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { ClassCourse } from './class-course.tsx'
import { plainError } from './code-editor.tsx'
import { LessonEditor } from './lesson-editor.tsx'
import { PupilDialog } from './pupil-dialog.tsx'
import type { ReactNode } from 'react'
import type { ClassSummary } from '../commands/class-commands.ts'
import type { LearnerProgress } from '../world/classes.ts'

export default function AcademyClasses(): ReactNode {
  const tabs = [
    { id: 'classes', title: 'Learners', content: <Classes /> },
    { id: 'lessons', title: 'Lessons', content: <LessonEditor /> },
  ]
  return (
    <Page
      title="Classes"
      description="See who needs help, choose each class's lessons, and write lessons of your own."
    >
      <Tabs tabs={tabs} />
    </Page>
  )
}

function Classes(): ReactNode {
  const classes = useCommand<ClassSummary[]>('academy class list')
  const [wanted, select] = useUrlState('class')
  const create = async (values: Record<string, string>) =>
    select((await call<ClassSummary>('academy class create', values)).name)
  return (
    <Loaded query={classes}>
      {(rows) => {
        const current = rows.find(({ name }) => name === wanted) ?? rows[0]
        return (
          <>
            <Form inline reset submit="Create class" onSubmit={create}>
              {current && (
                <Field
                  label="Class"
                  options={rows.map(({ name }) => name)}
                  value={current.name}
                  onChange={select}
                />
              )}
              <Field label="Name of a new class" name="name" required />
            </Form>
            {current && <Learners key={current.name} {...current} />}
            {current && <ClassCourse name={current.name} />}
          </>
        )
      }}
    </Loaded>
  )
}

function Learners({ name, code, isPaused, mayBuild }: ClassSummary): ReactNode {
  const learners = useCommand<LearnerProgress[]>('academy class show', { name }, { refreshMs: 1_000 })
  const [watched, watch] = useState<string>()
  const learner = learners.data?.find((row) => row.name === watched)
  const [managed, manage] = useState<LearnerProgress>()
  const link = new URL(href('academy-join', { code }), location.href).href
  const exportCsv = async () =>
    download(`${name}.csv`, (await call<{ csv: string }>('academy class export', { name })).csv)
  const actions = (
    <Row>
      <Button onClick={() => call(`academy class ${isPaused ? 'resume' : 'pause'}`, { name })}>
        {isPaused ? 'Resume all avatars' : 'Pause all avatars'}
      </Button>
      <Button
        onClick={() => call('academy class building', { name, action: mayBuild ? 'withdraw' : 'allow' })}
      >
        {mayBuild ? 'Withdraw building' : 'Allow building'}
      </Button>
      <Button onClick={exportCsv}>Export CSV</Button>
      <Button
        danger
        confirm={`Remove ${name}? Its learners keep their progress.`}
        onClick={() => call('academy class remove', { name })}
      >
        Remove
      </Button>
    </Row>
  )
  return (
    <>
      <Notice>
        Join code: <strong className="mono">{code}</strong>. Learners can also open{' '}
        <span className="mono">{link}</span>
      </Notice>
      <Card title={`Learners in ${name}`} actions={actions} flush>
        <Loaded query={learners}>
          {(rows) => (
            <Table
              label="Learners"
              rows={rows}
              rowKey={(row) => row.name}
              empty="No learner has joined yet"
              columns={[
                { title: 'Name', cell: (row) => `${row.name}${row.isMuted ? ' (muted)' : ''}` },
                { title: 'Passed', cell: (row) => row.passed, numeric: true },
                { title: 'On lesson', cell: (row) => row.lesson },
                { title: 'Attempts', cell: (row) => row.attempts, numeric: true },
                { title: 'Last active', cell: ({ atMs }) => atMs !== null && formatTime(atMs) },
                { title: 'Last error', cell: (row) => plainError(row.error ?? row.avatarError ?? '') },
                { title: 'Code', cell: (row) => <Button onClick={() => watch(row.name)}>Show code</Button> },
                { title: 'Account', cell: (row) => <Button onClick={() => manage(row)}>Manage</Button> },
              ]}
            />
          )}
        </Loaded>
      </Card>
      {managed && <PupilDialog pupil={managed} onClose={() => manage(undefined)} />}
      {learner && (
        <Card title={`Code of ${learner.name} for ${learner.lesson ?? 'no lesson'}`}>
          <Code>{learner.code}</Code>
          {learner.error !== null && <Notice tone="warn">{plainError(learner.error)}</Notice>}
        </Card>
      )}
    </>
  )
}
