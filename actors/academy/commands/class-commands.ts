// Commands with which a teacher runs a class.
import { param } from 'troupe'
import { identity } from 'troupe/identity'
import { fail } from '../text.ts'
import {
  classOf,
  classWithCode,
  createClass,
  membersOf,
  newJoinCode,
  ownClass,
  progressCsv,
  progressOf,
} from '../world/classes.ts'
import { catalogueOf, courseOf, findLesson } from '../world/course.ts'
import { closeSupply, openSupply } from '../world/supply.ts'
import { recordModeration } from './moderation-commands.ts'
import { operation } from './operation.ts'
import { ownPupil } from './own-pupil.ts'
import { parseList, userName } from './parameters.ts'
import type { SchoolClass } from '../world/records.ts'
import type { World } from '../world/world.ts'
import type { Operation } from './operation.ts'

const parameters = { name: param.text('class name') }

export interface ClassSummary extends Omit<SchoolClass, 'id' | 'format' | 'course' | 'supply'> {
  readonly learners: number
}

/** The lessons of the course come first, in order. */
export interface CourseRow {
  readonly id: string
  readonly title: string
  readonly isHidden: boolean
}

function summarize(world: World, { id, name, teacher, code, isPaused, mayBuild }: SchoolClass): ClassSummary {
  return {
    name,
    teacher,
    code,
    isPaused,
    ...(mayBuild && { mayBuild }),
    learners: world.users.count(`class ${id}`),
  }
}

function courseRows(world: World, row: SchoolClass): CourseRow[] {
  const course = courseOf(world, row)
  const lessons = [...new Set([...course, ...catalogueOf(world, row.teacher)])]
  return lessons.map(({ id, title }, index) => ({ id, title, isHidden: index >= course.length }))
}

function setPaused(world: World, row: SchoolClass, isPaused: boolean): ClassSummary {
  if (row.isPaused !== isPaused)
    for (const member of membersOf(world, row))
      for (const { id } of world.avatars.group(`owner ${member.id}`)) {
        world.updateAvatar(id)
        world.notify(id, `Your teacher has ${isPaused ? 'paused' : 'resumed'} all avatars.`)
      }
  return summarize(world, world.classes.put({ ...row, isPaused }))
}

function pauseOperation(verb: 'pause' | 'resume', summary: string): Operation {
  return operation({
    name: `academy class ${verb}`,
    summary,
    role: 'teacher',
    route: `POST /classes/:name/${verb}`,
    parameters,
    run: ({ name }, { world, user, transact }) =>
      transact(() => setPaused(world, ownClass(world, user, name), verb === 'pause')),
  })
}

export const classOperations: readonly Operation[] = [
  operation({
    name: 'academy class create',
    summary: 'Create a class and print its join code.',
    role: 'teacher',
    route: 'POST /classes',
    parameters,
    run: ({ name }, { world, user, transact }) =>
      transact(() => {
        const row = createClass(world, user.id, name)
        openSupply(world, row)
        return summarize(world, row)
      }),
    render: ({ name, code }) => `The join code of ${name} is ${code}.`,
  }),
  operation({
    name: 'academy class list',
    summary: 'List your classes with their join codes.',
    role: 'teacher',
    route: 'GET /classes',
    run: (_, { world, user }) =>
      world.classes
        .all()
        .filter(({ teacher }) => user.isAdmin || teacher === user.id)
        .map((row) => summarize(world, row)),
  }),
  operation({
    name: 'academy class join',
    summary:
      "Join a class. Its teacher can then see your lessons' code, pause your avatars and reset your password.",
    role: 'player',
    route: 'POST /memberships',
    risk: 'low',
    parameters: { code: param.text('join code'), leave: param.flag('leave your current class for it') },
    run: ({ code, leave }, { world, user, transact }) =>
      transact(() => {
        const { id, name } = classWithCode(world, code)
        const current = classOf(world, user.id)
        if (current?.isPaused === true && current.id !== id)
          fail('class-paused', `Your class ${current.name} is paused`, 'Wait until your teacher resumes it.')
        if (current !== undefined && current.id !== id && !leave)
          fail(
            'class-joined',
            `You are in ${current.name}, and can be in only one class`,
            'Pass --leave to change classes.',
          )
        world.users.update(user.id, { class: id })
        return { class: name }
      }),
  }),
  operation({
    name: 'academy class show',
    summary: 'Show who is on which lesson, with their code and last error.',
    role: 'teacher',
    route: 'GET /classes/:name',
    parameters,
    run: ({ name }, { world, user }) =>
      membersOf(world, ownClass(world, user, name)).map((member) => progressOf(world, member)),
    render: (rows) =>
      rows
        .map(
          ({ name, passed, lesson, error }) =>
            `${name}: ${passed} passed, on ${lesson ?? 'no lesson'}. ${error ?? ''}`,
        )
        .join('\n'),
  }),
  operation({
    name: 'academy class export',
    summary: "Print a class's progress as CSV.",
    role: 'teacher',
    route: 'GET /classes/:name/progress',
    parameters,
    run: ({ name }, { world, user }) => ({ csv: progressCsv(world, ownClass(world, user, name)) }),
    render: ({ csv }) => csv.trimEnd(),
  }),
  operation({
    name: 'academy class course',
    summary: "List a class's lessons in order, and then the hidden ones.",
    role: 'teacher',
    route: 'GET /classes/:name/course',
    parameters,
    run: ({ name }, { world, user }) => courseRows(world, ownClass(world, user, name)),
  }),
  operation({
    name: 'academy class assign',
    summary: "Choose and order a class's lessons, and hide the others. Progress stays.",
    role: 'teacher',
    route: 'PUT /classes/:name/course',
    parameters: { ...parameters, lessons: param.words('lesson IDs in order, or none, or default') },
    run: ({ name, lessons }, { world, user, transact }) =>
      transact(() => {
        const row = ownClass(world, user, name)
        const catalogue = catalogueOf(world, row.teacher)
        const course =
          lessons === 'default'
            ? undefined
            : [...new Set(parseList(lessons).map((id) => findLesson(catalogue, id).id))]
        return courseRows(world, world.classes.put({ ...row, course }))
      }),
  }),
  operation({
    name: 'academy class building',
    summary: "Allow or withdraw building for a class's pupils. What they have built stays.",
    role: 'teacher',
    route: 'PUT /classes/:name/building',
    parameters: { ...parameters, action: param.choice('what to do', ['allow', 'withdraw']) },
    run: ({ name, action }, { world, user, transact }) =>
      transact(() =>
        summarize(
          world,
          world.classes.put({ ...ownClass(world, user, name), mayBuild: action === 'allow' || undefined }),
        ),
      ),
  }),
  operation({
    name: 'academy pupil password',
    summary: 'Reset the password of a pupil in your class, and end their logins.',
    role: 'teacher',
    route: 'PUT /pupils/:name/password',
    parameters: { name: userName, password: param.secret('the new password') },
    async run(input, context) {
      const name = await ownPupil(input.name, context)
      await identity(context.coordinator.node).setPassword(name, input.password)
      return { reset: name, ...(await recordModeration(context, 'password', name)) }
    },
  }),
  operation({
    name: 'academy pupil remove',
    summary: 'Take a pupil out of your class, which gets a new join code. The account and its progress stay.',
    role: 'teacher',
    route: 'DELETE /pupils/:name',
    parameters: { name: userName },
    async run(input, context) {
      const { world, transact, requestId } = context
      // A retry finds the pupil already gone, and gets the stored result.
      const name =
        world.receipts.get(requestId) === undefined ? await ownPupil(input.name, context) : input.name
      const result = await transact(() => {
        const code = newJoinCode()
        world.classes.update(classOf(world, name)?.id ?? '', { code })
        world.users.update(name, { class: undefined })
        return { removed: name, code }
      })
      return { ...result, ...(await recordModeration(context, 'dismiss', result.removed)) }
    },
    render: ({ removed, code }) => `${removed} has left the class. Its new join code is ${code}.`,
  }),
  pauseOperation('pause', "Stop the code of all of a class's avatars."),
  pauseOperation('resume', "Run the code of a class's avatars again."),
  operation({
    name: 'academy class remove',
    summary: 'Remove a class and its join code. Its learners keep their accounts and progress.',
    role: 'teacher',
    route: 'DELETE /classes/:name',
    parameters,
    run: ({ name }, { world, user, transact }) =>
      transact(() => {
        const row = ownClass(world, user, name)
        setPaused(world, row, false)
        for (const { id } of membersOf(world, row)) world.users.update(id, { class: undefined })
        closeSupply(world, row)
        world.classes.delete(row.id)
        return { removed: row.name }
      }),
  }),
]
