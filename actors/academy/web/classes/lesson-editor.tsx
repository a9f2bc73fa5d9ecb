// Lists the lessons, and adds or changes one.
import { useState } from 'react'
import {
  Button,
  Card,
  Editor,
  Field,
  Form,
  Grid,
  Row,
  TableCard,
  Warnings,
  call,
  t,
  useCommand,
  useSession,
} from 'troupe/inspector'
import { saveNamed } from '../save-new.ts'
import type { ReactNode } from 'react'
import type { LessonRow } from '../../commands/lesson-commands.ts'

const template = `title: Double a number
order: 65
text: |
  Make \`double\` return twice its input.
starter: |
  function double(n) {
  }
hints:
  - The sign * multiplies.
scene: |
  const n = random(3, 99)
  call('double', n)
  returned(2 * n).when(({ result }) => result === undefined, 'Use return.')
solution: |
  function double(n) { return 2 * n }
`

/** State that outlasts navigation and reloads. */
function useKept(name: string, initial: string): [string, (value: string) => void] {
  const key = `lesson editor ${useSession().caller.id} ${name}`
  const [value, setValue] = useState(() => sessionStorage.getItem(key) ?? initial)
  const set = (next: string): void => {
    sessionStorage.setItem(key, next)
    setValue(next)
  }
  return [value, set]
}

export function LessonEditor(): ReactNode {
  const lessons = useCommand<LessonRow[]>('academy lessons')
  const problems = useCommand<string[]>('academy entity problems', {}, { refreshMs: 2_000 })
  const [id, setId] = useKept('id', '')
  const [file, setFile] = useKept('file', template)
  const [saved, setSaved] = useKept('saved', template)
  const [openedId, setOpenedId] = useKept('opened', '')
  const open = async (lesson: string) => {
    if (file !== saved && !confirm(t('Discard the lesson that you have not saved?'))) return
    const opened = await call<{ file: string }>('academy lesson file', { lesson })
    setFile(opened.file)
    setSaved(opened.file)
    setId(lesson)
    setOpenedId(lesson)
  }
  const save = async () => {
    await saveNamed('academy lesson put', { lesson: id, file }, id, id === openedId)
    setOpenedId(id)
    setSaved(file)
  }
  const actions = ({ id: lesson, title, isRemovable }: LessonRow) => (
    <Row>
      <Button onClick={() => open(lesson)}>{t('Open')}</Button>
      {isRemovable && (
        <Button
          danger
          confirm={t('Remove {id}?', { id: t(title) })}
          onClick={() => call('academy lesson remove', { lesson })}
        >
          {t('Remove')}
        </Button>
      )}
    </Row>
  )
  return (
    <Grid min={440}>
      <Card title={t('Write a lesson')}>
        <Warnings texts={problems.data} />
        <Editor label={t('Lesson file')} language="yaml" value={file} onChange={setFile} height={380} />
        <Form
          inline
          submit={t('Save lesson')}
          success={t('The solution passes, and the lesson is saved')}
          onSubmit={save}
        >
          <Field label={t('Lesson ID')} value={id} onChange={setId} required />
        </Form>
      </Card>
      <TableCard
        title={t('Lessons for your courses')}
        label={t('Lessons')}
        rows={lessons}
        rowKey={(row) => row.id}
        columns={[
          { title: t('ID'), cell: (row) => row.id },
          { title: t('Title'), cell: (row) => t(row.title) },
          { title: t('Actions'), cell: actions },
        ]}
      />
    </Grid>
  )
}
