// The lessons of this academy, and each learner's work on them.
import { builtInLessons } from '../course/built-in.ts'
import { fail, nameKey, quote } from '../text.ts'
import { toUnits, transfer, treasury } from './accounts.ts'
import { checkStorage } from './users.ts'
import { checkOwner } from './world.ts'
import type { Lesson } from '../course/lesson.ts'
import type { LessonRecord, SchoolClass, Work } from './records.ts'
import type { Principal, World } from './world.ts'

/** Bytes of a draft or of an answer to a lesson. */
export const draftBytesMax: number = 32 * 1024
const creditsPerLesson = 10

export function isBuiltIn(id: string): boolean {
  return builtInLessons().some((lesson) => lesson.id === id)
}

/** The built-in lessons or their replacements, the server's files, and the other lessons that pass the test. */
function lessonsWhere(world: World, isIncluded: (row: LessonRecord) => boolean): Lesson[] {
  const builtIn = builtInLessons().filter(({ id }) => world.lessons.get(id) === undefined)
  const added = world.lessons.all().filter((row) => row.owner === '' || isBuiltIn(row.id) || isIncluded(row))
  return [...builtIn, ...added.map(({ spec }) => spec)].toSorted((a, b) => a.order - b.order)
}

/** What a teacher can choose from, and the course of a user without a class. */
export function catalogueOf(world: World, user: string, isAdmin: boolean = false): Lesson[] {
  return lessonsWhere(world, ({ owner, audience }) => isAdmin || owner === user || audience !== 'owner')
}

export function courseOf(world: World, { teacher, course, format }: SchoolClass): Lesson[] {
  if (course === undefined)
    return lessonsWhere(
      world,
      ({ owner, audience }) => owner === teacher || (format ?? audience) === undefined,
    )
  const catalogue = catalogueOf(world, teacher)
  return course.flatMap((id) => catalogue.find((lesson) => lesson.id === id) ?? [])
}

export function lessonsOf(world: World, { id, isAdmin }: Principal): Lesson[] {
  const joined = world.classes.get(world.users.get(id)?.class ?? '')
  if (joined === undefined || isAdmin) return catalogueOf(world, id, isAdmin)
  const written = world.lessons.all().filter(({ owner }) => owner === id)
  return [...new Set([...courseOf(world, joined), ...written.map(({ spec }) => spec)])]
}

/** A name that another teacher's own lesson has becomes `NAME.AUTHOR`. Returns the ID. */
export function putLesson(
  world: World,
  user: Principal,
  spec: Lesson,
  { given, isNew }: { given: string; isNew: boolean },
): string {
  const namesake = world.lessons.get(spec.id)
  const qualified = `${spec.id}.${nameKey(user.id)}`
  const isTaken = namesake?.audience === 'owner' && namesake.owner !== user.id && !user.isAdmin
  const id =
    world.lessons.get(qualified)?.id ??
    (isTaken ? qualified : (world.lessons.get(nameKey(given))?.id ?? spec.id))
  const known = world.lessons.get(id)
  if (isNew && (known !== undefined || isBuiltIn(id)))
    fail('entity-exists', `${id} already exists`, 'Use another name.')
  checkOwner(user, known?.owner ?? (isBuiltIn(id) ? '' : user.id), `The lesson ${id}`)
  world.checkSpace()
  const { owner, audience } =
    known ?? ({ owner: user.id, audience: user.isAdmin ? 'school' : 'owner' } as const)
  return world.lessons.put({ id, owner, audience, source: 'api', spec: { ...spec, id } }).id
}

/** The author's part of an ID may be left out. */
export function findLesson(lessons: readonly Lesson[], id: string): Lesson {
  return (
    lessons.find((lesson) => lesson.id === nameKey(id)) ??
    lessons.find((lesson) => lesson.id.startsWith(`${nameKey(id)}.`)) ??
    fail('lesson-unknown', `There is no lesson ${quote(id)}`, 'See "academy lessons".')
  )
}

/** Without an ID, those that each deployment checks. */
export function lessonsToCheck(lessons: readonly Lesson[], wanted?: string): Pick<Lesson, 'id' | 'scene'>[] {
  const chosen =
    wanted === undefined
      ? lessons.filter(({ onDeploy, needsTravel }) => onDeploy && !needsTravel)
      : [findLesson(lessons, wanted)]
  return chosen.map(({ id, scene }) => ({ id, scene }))
}

/** @param subject a lesson's ID, or `avatar ID` */
export function workOf(world: World, user: string, subject: string): Work | undefined {
  return world.work.get(`${user} ${subject}`)
}

export function saveWork(
  world: World,
  user: string,
  subject: string,
  changes: Pick<Work, 'code'> & Partial<Work>,
): void {
  const bytes = Buffer.byteLength(changes.code)
  if (bytes > draftBytesMax)
    fail('code-too-large', `The code has ${bytes} bytes`, `A draft or an answer can have ${draftBytesMax}.`)
  const known = workOf(world, user, subject)
  world.work.put({
    id: `${user} ${subject}`,
    user,
    subject,
    attempts: 0,
    ...known,
    ...changes,
    atMs: world.clock.wall(),
  })
  if (bytes > Buffer.byteLength(known?.code ?? '')) checkStorage(world, user)
}

/** Each lesson pays once per user. @returns the announcement, if it paid */
export function rewardLesson(world: World, user: string, lesson: string): string | undefined {
  const passed = world.users.get(user)?.lessons ?? []
  if (passed.includes(lesson)) return undefined
  world.users.update(user, { lessons: [...passed, lesson] })
  transfer(world, treasury, user, toUnits(creditsPerLesson), `lesson ${lesson}`)
  return `You passed the lesson "${lesson}" and earned ${creditsPerLesson} credits.`
}
