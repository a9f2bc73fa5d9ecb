// Classes: their join codes, members and progress.
import { forSpreadsheets, writeCsv } from '../../shared/text/write-csv.ts'
import { randomInt } from 'node:crypto'
import { fail, nameKey, quote } from '../text.ts'
import { courseOf, workOf } from './course.ts'
import { checkOwner } from './world.ts'
import type { Avatar, SchoolClass, User } from './records.ts'
import type { Principal, World } from './world.ts'

/** Without the characters that are confused when read from a board. */
const codeCharacters = 'ABCDEFGHJKMNPQRSTUVWXYZ23456789'

export interface LearnerProgress {
  readonly name: string
  readonly passed: number
  readonly isMuted: boolean
  /** The lesson that they edited or submitted last, with its code and the feedback of a failed attempt. */
  readonly lesson: string | null
  readonly code: string
  readonly error: string | null
  readonly attempts: number
  readonly atMs: number | null
  /** The latest error of one of their running avatars. */
  readonly avatarError: string | null
}

export function newJoinCode(): string {
  return Array.from({ length: 8 }, () => codeCharacters[randomInt(codeCharacters.length)]).join('')
}

function tidyName(given: string): string {
  return given.trim().replaceAll(/\s+/g, ' ').normalize('NFC')
}

export function createClass(world: World, teacher: string, given: string): SchoolClass {
  const name = tidyName(given)
  if (
    !/^[\p{L}\p{N}](?:[\p{L}\p{M}\p{N}\p{P} +]|\p{Join_Control}){0,39}$/u.test(name) ||
    nameKey(name) === ''
  )
    fail(
      'name-invalid',
      `Cannot use ${quote(given)} as a class name`,
      'Start with a letter or digit, and use up to 40 letters, digits, spaces or punctuation marks.',
    )
  if (world.classes.get(nameKey(name)) !== undefined)
    fail('class-exists', `There is already a class ${name}`, 'Choose another name.')
  world.checkSpace()
  return world.classes.put({
    id: nameKey(name),
    name,
    teacher,
    code: newJoinCode(),
    isPaused: false,
    format: 2,
  })
}

export function ownClass(world: World, user: Principal, name: string): SchoolClass {
  const found =
    world.classes.get(nameKey(tidyName(name))) ??
    fail('class-unknown', `There is no class ${quote(name)}`, 'See "academy class list".')
  checkOwner(user, found.teacher, `The class ${found.name}`)
  return found
}

/** Case, spaces and hyphens do not matter. */
export function classWithCode(world: World, code: string): SchoolClass {
  const [found] = world.classes.group(code.toUpperCase().replaceAll(/[\s-]/g, ''))
  return found ?? fail('class-unknown', 'No class has this join code', 'Ask your teacher for the code.')
}

export function classOf(world: World, user: string): SchoolClass | undefined {
  return world.classes.get(world.users.get(user)?.class ?? '')
}

export function isListedTo(world: World, viewer: Principal, user: string): boolean {
  return viewer.isAdmin || world.canMeet(viewer.id, user)
}

export function listedAvatars(world: World, viewer: Principal): Avatar[] {
  return world.avatars.all().filter(({ owner }) => isListedTo(world, viewer, owner))
}

export function membersOf(world: World, { id }: SchoolClass): User[] {
  return world.users.group(`class ${id}`).toSorted((a, b) => a.id.localeCompare(b.id))
}

export function progressOf(world: World, { id, lessons, mutedUntilMs }: User): LearnerProgress {
  const [latest] = world.work
    .group(id)
    .filter(({ subject }) => !subject.startsWith('avatar '))
    .toSorted((a, b) => b.atMs - a.atMs)
  const errors = world.avatars
    .group(`owner ${id}`)
    .flatMap((avatar) => world.runtime.lastError(avatar.id) ?? [])
  return {
    name: id,
    passed: lessons.length,
    isMuted: mutedUntilMs > world.clock.wall(),
    lesson: latest?.subject ?? null,
    code: latest?.code ?? '',
    error: latest?.error ?? null,
    attempts: latest?.attempts ?? 0,
    atMs: latest?.atMs ?? null,
    avatarError: errors.toSorted((a, b) => b.cursor - a.cursor)[0]?.text ?? null,
  }
}

/** One row per learner and one column per lesson, with a byte order mark for spreadsheets. */
export function progressCsv(world: World, schoolClass: SchoolClass): string {
  const ids = courseOf(world, schoolClass).map(({ id }) => id)
  const rowOf = ({ id: name, lessons, points = 0 }: User): string[] => [
    name,
    String(lessons.length),
    String(points),
    ...ids.map((id) => (lessons.includes(id) ? 'passed' : workOf(world, name, id) ? 'started' : '')),
  ]
  const rows = membersOf(world, schoolClass).map(rowOf)
  return writeCsv([['learner', 'lessons passed', 'points', ...ids], ...rows], forSpreadsheets)
}
