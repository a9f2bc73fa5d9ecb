// Commands for reading, answering and writing lessons.
import { param } from 'troupe'
import { stringify } from 'yaml'
import { codeHash, readCode } from '../avatar/program.ts'
import { grader, graderOptions, graderPath } from '../course/grader.ts'
import { exampleOf } from '../course/lesson.ts'
import { showTrial, trialParameters } from '../course/trial.ts'
import { checkedLesson } from '../service/content-checks.ts'
import { clean, decodeFile, fail, nameKey } from '../text.ts'
import { activeVersion, ownAvatar } from '../world/avatars.ts'
import {
  catalogueOf,
  findLesson,
  lessonsOf,
  putLesson,
  rewardLesson,
  saveWork,
  workOf,
} from '../world/course.ts'
import { scoreboardOf } from '../world/scores.ts'
import { quotaOf } from '../world/users.ts'
import { checkOwner } from '../world/world.ts'
import { operation } from './operation.ts'
import { avatarName, codeFile } from './parameters.ts'
import type { Code } from '../avatar/protocol.ts'
import type { Grade } from '../course/grading.ts'
import type { Lesson } from '../course/lesson.ts'
import type { World } from '../world/world.ts'
import type { Operation, OperationContext } from './operation.ts'

const lessonId = param.text('lesson ID')

export interface LessonRow extends Pick<Lesson, 'id' | 'title'> {
  readonly isPassed: boolean
  readonly task: string
  readonly hint: string
  /** Present if the user may remove the lesson, or reset a built-in one that was replaced. */
  readonly isRemovable?: true
}

export interface LessonPage extends Pick<Lesson, 'id' | 'title' | 'text' | 'hints' | 'starter'> {
  /** The saved draft, or else the starter code. */
  readonly code: string
  readonly hasDemo?: true
}

function submission(code: Code, { coordinator, world, user }: OperationContext) {
  if (!user.isAdmin) coordinator.deployLimiter.take(user.id)
  return { code, heapBytes: quotaOf(world, user.id).memoryBytes }
}

/** What the learner must still do in the shared world. */
function missingJourney(world: World, user: string, code: Code): string | undefined {
  const running = world.avatars
    .group(`owner ${user}`)
    .filter((one) => activeVersion(one)?.hash === codeHash(code))
  if (running.some(({ movedActivation, activation }) => movedActivation === activation)) return undefined
  if (world.nodes.all().filter(({ id }) => world.runtime.isOnline(id)).length < 2)
    return 'Your code is right, but this academy has only one node online. Ask your teacher to start a second one.'
  const deploy = running.length === 0 ? 'deploy it to your avatar, ' : ''
  return `Your code is right. Now ${deploy}type "nodes" and "travel NODE" in the terminal, and check again.`
}

export const lessonOperations: readonly Operation[] = [
  operation({
    name: 'academy lessons',
    summary: 'List the lessons and your progress.',
    role: 'player',
    route: 'GET /lessons',
    run(_, { world, user }): LessonRow[] {
      const passed = world.users.get(user.id)?.lessons ?? []
      const mayRemove = (id: string): boolean => {
        const owner = world.lessons.get(id)?.owner
        return owner !== undefined && (user.isAdmin || owner === user.id)
      }
      return Array.from(lessonsOf(world, user), ({ id, title, text, hints: [hint = ''] }) => ({
        id,
        title,
        isPassed: passed.includes(id),
        task: text,
        hint,
        ...(mayRemove(id) && { isRemovable: true }),
      }))
    },
    render: (rows) =>
      rows.map(({ id, title, isPassed }) => `[${isPassed ? 'x' : ' '}] ${id}: ${title}`).join('\n'),
  }),
  operation({
    name: 'academy lesson show',
    summary: 'Show a lesson with your draft.',
    role: 'player',
    route: 'GET /lessons/:lesson',
    parameters: { lesson: lessonId },
    run({ lesson }, { world, user }): LessonPage {
      const { id, title, text, hints, starter, demo } = findLesson(lessonsOf(world, user), lesson)
      return {
        id,
        title,
        text,
        hints,
        starter,
        code: workOf(world, user.id, id)?.code ?? starter,
        ...(demo !== undefined && { hasDemo: true }),
      }
    },
    render: ({ title, text, code }) => `${title}\n\n${text}\n\n${code}`,
  }),
  operation({
    name: 'academy lesson save',
    summary: 'Save your draft of a lesson.',
    role: 'player',
    route: 'PUT /lessons/:lesson/draft',
    risk: 'low',
    parameters: { lesson: lessonId, code: codeFile },
    run: ({ lesson, code }, { world, user, transact }) =>
      transact(() => {
        const { id } = findLesson(lessonsOf(world, user), lesson)
        saveWork(world, user.id, id, { code: decodeFile(code.bytes, code.name) })
        return { saved: id }
      }),
  }),
  operation({
    name: 'academy lesson submit',
    summary: 'Check an answer in a private room. The first pass of each lesson pays.',
    role: 'player',
    route: 'POST /lessons/:lesson/answers',
    risk: 'low',
    parameters: { lesson: lessonId, code: codeFile },
    async run(input, context): Promise<Grade> {
      const { coordinator, world, user, transact } = context
      const { id, scene, needsTravel } = findLesson(lessonsOf(world, user), input.lesson)
      const code = readCode(input.code.bytes)
      const request = { ...submission(code, context), lesson: { id, scene } }
      const { replay = [], ...grade } = await coordinator.node
        .lookup(grader, graderPath)
        .ask('submit', request, graderOptions)
      // The replay stays out of the stored receipt.
      const result = await transact(() => {
        const problem = grade.isPassed
          ? needsTravel
            ? missingJourney(world, user.id, code)
            : undefined
          : grade.feedback
        const known = workOf(world, user.id, id)
        const source = code.language === 'wasm' ? (known?.code ?? '') : code.source
        saveWork(world, user.id, id, { code: source, error: problem, attempts: (known?.attempts ?? 0) + 1 })
        const feedback = problem ?? rewardLesson(world, user.id, id) ?? grade.feedback
        return { ...grade, isPassed: problem === undefined, feedback }
      })
      return { ...result, replay }
    },
    render: ({ output = [], feedback }) => [...output, feedback].join('\n'),
    exitCode: ({ isPassed }) => Number(!isPassed),
  }),
  operation({
    name: 'academy lesson demo',
    summary: "Run a lesson's worked example in a private room.",
    role: 'player',
    route: 'POST /lessons/:lesson/demos',
    risk: 'low',
    parameters: { lesson: lessonId },
    run(input, context): Promise<Grade> {
      const { coordinator, world, user } = context
      const lesson = findLesson(lessonsOf(world, user), input.lesson)
      const scene =
        lesson.demo ?? fail('input-invalid', `The lesson ${lesson.id} has no demo`, 'Use "avatar try".')
      const code = { language: 'javascript', source: exampleOf(lesson) } as const
      const request = { ...submission(code, context), lesson: { id: lesson.id, scene } }
      return coordinator.node.lookup(grader, graderPath).ask('submit', request, graderOptions)
    },
    render: ({ replay = [] }) => replay.map(({ text }) => clean(text)).join('\n'),
  }),
  operation({
    name: 'avatar try',
    summary: 'Send a test event to code in a private room.',
    role: 'player',
    route: 'POST /trials',
    risk: 'low',
    parameters: { code: codeFile, ...trialParameters },
    run({ code, ...input }, context) {
      const request = { ...submission(readCode(code.bytes), context), input }
      return context.coordinator.node.lookup(grader, graderPath).ask('try', request, graderOptions)
    },
    render: showTrial,
    exitCode: ({ error }) => Number(error !== undefined),
  }),
  operation({
    name: 'avatar draft',
    summary: "Print the draft of an avatar's code, if it has not been deployed.",
    role: 'player',
    route: 'GET /avatars/:name/draft',
    parameters: { name: avatarName },
    run: ({ name }, { world, user }) => ({
      code: workOf(world, user.id, `avatar ${ownAvatar(world, user, name).id}`)?.code ?? null,
    }),
    render: ({ code }) => code ?? '',
  }),
  operation({
    name: 'avatar save',
    summary: "Save a draft of an avatar's code without deploying it.",
    role: 'player',
    route: 'PUT /avatars/:name/draft',
    risk: 'low',
    parameters: { name: avatarName, code: codeFile },
    run: ({ name, code }, { world, user, transact }) =>
      transact(() => {
        const avatar = ownAvatar(world, user, name)
        saveWork(world, user.id, `avatar ${avatar.id}`, { code: decodeFile(code.bytes, code.name) })
        return { saved: avatar.name }
      }),
  }),
  operation({
    name: 'academy lesson put',
    summary: 'Add or replace a lesson, after checking its solution.',
    role: 'teacher',
    route: 'PUT /lessons/:lesson',
    parameters: {
      lesson: lessonId,
      file: param.content('YAML file'),
      new: param.flag('refuse an ID that is taken'),
    },
    async run({ lesson, file, new: isNew }, { coordinator, world, user, transact }) {
      const name = world.lessons.get(nameKey(lesson))?.id.split('.')[0] ?? lesson
      const label = file.name.includes('.') ? file.name : lesson
      const spec = await checkedLesson(coordinator.node, name, file.bytes, label)
      const id = await transact(() => putLesson(world, user, spec, { given: lesson, isNew }))
      return { id }
    },
  }),
  operation({
    name: 'academy lesson file',
    summary: 'Print a lesson as a file, with its solution.',
    role: 'teacher',
    route: 'GET /lessons/:lesson/file',
    parameters: { lesson: lessonId },
    run({ lesson }, { world, user }) {
      const { id: _, ...fields } = findLesson(catalogueOf(world, user.id, user.isAdmin), lesson)
      return { file: stringify(fields, { lineWidth: 0 }) }
    },
    render: ({ file }) => file,
  }),
  operation({
    name: 'academy lesson remove',
    summary: "Remove an added lesson, or reset a built-in one. Learners' progress stays.",
    role: 'teacher',
    route: 'DELETE /lessons/:lesson',
    parameters: { lesson: lessonId },
    run: ({ lesson }, { world, user, transact }) =>
      transact(() => {
        const { id } = findLesson(lessonsOf(world, user), lesson)
        const row =
          world.lessons.get(id) ??
          fail('lesson-built-in', `The lesson ${id} is built in`, 'Replace it with "academy lesson put".')
        checkOwner(user, row.owner, `The lesson ${id}`)
        world.lessons.delete(id)
        return { removed: id }
      }),
  }),
  operation({
    name: 'academy scores',
    summary: 'Show the delivery quests and the scoreboard.',
    role: 'player',
    route: 'GET /scores',
    run: (_, { world, user }) => scoreboardOf(world, user),
  }),
]
