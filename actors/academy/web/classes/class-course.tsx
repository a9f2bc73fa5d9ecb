// Lets a teacher choose, order and hide the lessons of a class.
import { Button, Row, TableCard, call, t, useCommand } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { CourseRow } from '../../commands/class-commands.ts'

function shownIds(rows: readonly CourseRow[]): string[] {
  return rows.filter(({ isHidden }) => !isHidden).map(({ id }) => id)
}

function moved(ids: string[], id: string, by: number): string[] {
  return ids.filter((other) => other !== id).toSpliced(Math.max(0, ids.indexOf(id) + by), 0, id)
}

/** Each change waits for the one before and starts from the stored course, so quick clicks all count. */
let lastChange: Promise<unknown> = Promise.resolve()

export function ClassCourse({ name }: { name: string }): ReactNode {
  const course = useCommand<CourseRow[]>('academy class course', { name })
  const shown = shownIds(course.data ?? [])
  const change = (edit: (ids: string[]) => string[]): Promise<unknown> => {
    const save = async (): Promise<unknown> => {
      const ids = edit(shownIds(await call<CourseRow[]>('academy class course', { name })))
      return call('academy class assign', { name, lessons: ids.join() || 'none' })
    }
    return (lastChange = lastChange.then(save, save))
  }
  const rowActions = ({ id, isHidden }: CourseRow): ReactNode =>
    isHidden ? (
      <Button onClick={() => change((ids) => [...ids, id])}>{t('Add')}</Button>
    ) : (
      <Row>
        <Button disabled={id === shown[0]} onClick={() => change((ids) => moved(ids, id, -1))}>
          {t('Up')}
        </Button>
        <Button disabled={id === shown.at(-1)} onClick={() => change((ids) => moved(ids, id, 1))}>
          {t('Down')}
        </Button>
        <Button onClick={() => change((ids) => ids.filter((other) => other !== id))}>{t('Hide')}</Button>
      </Row>
    )
  const actions = (
    <Row>
      <Button confirm={t('Hide all lessons? Progress stays.')} onClick={() => change(() => [])}>
        {t('Hide all')}
      </Button>
      <Button
        confirm={t('Discard your choice and order of lessons?')}
        onClick={() => change(() => ['default'])}
      >
        {t('Use the default course')}
      </Button>
    </Row>
  )
  return (
    <TableCard
      title={t('Course of {name}', { name })}
      actions={actions}
      label={t('Course')}
      rows={course}
      rowKey={(row) => row.id}
      columns={[
        { title: t('Place'), cell: ({ id }) => shown.indexOf(id) + 1 || t('hidden') },
        { title: t('Lesson'), cell: (row) => t(row.title) },
        { title: t('ID'), cell: (row) => row.id },
        { title: t('Actions'), cell: rowActions },
      ]}
    />
  )
}
