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
  TableCard,
  Tabs,
  call,
  t,
  download,
  formatTime,
  href,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { ClassCourse } from './classes/class-course.tsx'
import { plainError } from './code-editor.tsx'
import { LessonEditor } from './classes/lesson-editor.tsx'
import { useLessonTitles } from './classes/lesson-titles.ts'
import { PupilDialog } from './classes/pupil-dialog.tsx'
import type { ReactNode } from 'react'
import type { ClassSummary } from '../commands/class-commands.ts'
import type { LearnerProgress } from '../world/classes.ts'

export default function AcademyClasses(): ReactNode {
  const tabs = [
    { id: 'classes', title: t('Learners'), content: <Classes /> },
    { id: 'lessons', title: t('Lessons'), content: <LessonEditor /> },
  ]
  return (
    <Page
      title={t('Classes')}
      description={t("See who needs help, choose each class's lessons, and write lessons of your own.")}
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
            <Form inline reset submit={t('Create class')} onSubmit={create}>
              {current && (
                <Field
                  label={t('Class')}
                  options={rows.map(({ name }) => name)}
                  value={current.name}
                  onChange={select}
                />
              )}
              <Field label={t('Name of a new class')} name="name" required />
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
  const titleOf = useLessonTitles()
  const [watched, watch] = useState<string>()
  const learner = learners.data?.find((row) => row.name === watched)
  const [managed, manage] = useState<LearnerProgress>()
  const link = new URL(href('academy-join', { code }), location.href).href
  const exportCsv = async () =>
    download(`${name}.csv`, (await call<{ csv: string }>('academy class export', { name })).csv)
  const actions = (
    <Row>
      <Button onClick={() => call(`academy class ${isPaused ? 'resume' : 'pause'}`, { name })}>
        {isPaused ? t('Resume all avatars') : t('Pause all avatars')}
      </Button>
      <Button
        onClick={() => call('academy class building', { name, action: mayBuild ? 'withdraw' : 'allow' })}
      >
        {mayBuild ? t('Withdraw building') : t('Allow building')}
      </Button>
      <Button onClick={exportCsv}>{t('Export CSV')}</Button>
      <Button
        danger
        confirm={t('Remove {name}? Its learners keep their progress.', { name })}
        onClick={() => call('academy class remove', { name })}
      >
        {t('Remove')}
      </Button>
    </Row>
  )
  return (
    <>
      <Notice>
        {t('Join code')}: <strong className="mono">{code}</strong>. {t('Learners can also open')}{' '}
        <span className="mono">{link}</span>
      </Notice>
      <TableCard
        title={t('Learners in {name}', { name })}
        actions={actions}
        label={t('Learners')}
        rows={learners}
        rowKey={(row) => row.name}
        empty={t('No learner has joined yet')}
        columns={[
          {
            title: t('Name'),
            cell: (row) => (row.isMuted ? t('{name} (muted)', { name: row.name }) : row.name),
          },
          { title: t('Passed'), cell: (row) => row.passed, numeric: true },
          { title: t('On lesson'), cell: ({ lesson }) => lesson !== null && titleOf(lesson) },
          { title: t('Attempts'), cell: (row) => row.attempts, numeric: true },
          { title: t('Last active'), cell: ({ atMs }) => atMs !== null && formatTime(atMs) },
          { title: t('Last error'), cell: (row) => plainError(row.error ?? row.avatarError ?? '') },
          {
            title: t('Code'),
            cell: (row) => <Button onClick={() => watch(row.name)}>{t('Show code')}</Button>,
          },
          {
            title: t('Account'),
            cell: (row) => <Button onClick={() => manage(row)}>{t('Manage')}</Button>,
          },
        ]}
      />
      {managed && <PupilDialog pupil={managed} onClose={() => manage(undefined)} />}
      {learner && (
        <div key={learner.name} ref={reveal}>
          <Card
            title={t('Code of {name} for {lesson}', {
              name: learner.name,
              lesson: learner.lesson === null ? t('no lesson') : titleOf(learner.lesson),
            })}
          >
            <Code>{learner.code}</Code>
            {learner.error !== null && <Notice tone="warn">{plainError(learner.error)}</Notice>}
          </Card>
        </div>
      )}
    </>
  )
}

/** The code stands below the table, which in a large class is far below the window. */
function reveal(card: HTMLElement | null): void {
  card?.scrollIntoView({ block: 'nearest' })
}
