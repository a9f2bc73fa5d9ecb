// Names lessons by their translated titles.
import { t, useCommand } from 'troupe/inspector'
import type { LessonRow } from '../../commands/lesson-commands.ts'

/** A lesson that the user no longer has keeps its ID. */
export function useLessonTitles(): (id: string) => string {
  const { data = [] } = useCommand<LessonRow[]>('academy lessons')
  return (id) => t(data.find((lesson) => lesson.id === id)?.title ?? id)
}
