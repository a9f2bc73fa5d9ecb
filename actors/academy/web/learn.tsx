// The course: a lesson, the editor and the feedback, side by side.
import { useEffect, useRef, useState } from 'react'
import {
  Button,
  Card,
  Code,
  Field,
  Link,
  Loaded,
  Notice,
  Row,
  call,
  t,
  translateMessage,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { MarkdownText } from '../../shared/web/markdown.tsx'
import { CodeEditor, plainError } from './code-editor.tsx'
import { useDraft } from './draft.ts'
import { JoinClass } from './classes/join-class.tsx'
import { hasEvents } from '../course/replay.ts'
import { Replay } from './replay.tsx'
import { TestEvent, trialLines } from './test-event.tsx'
import { showLesson } from './classes/lesson-text.ts'
import type { ShownLesson } from './classes/lesson-text.ts'
import type { ReactNode } from 'react'
import type { LessonPage, LessonRow } from '../commands/lesson-commands.ts'
import type { Grade } from '../course/grading.ts'
import type { Frame } from '../course/replay.ts'
import type { Trial } from '../course/trial.ts'
import type { AvatarSummary } from '../world/views.ts'

interface Result {
  readonly output: readonly string[]
  readonly error?: string | undefined
  readonly success?: string
  readonly isPassed?: boolean
}

interface Playback {
  readonly frames: readonly Frame[]
  readonly isExample: boolean
  readonly count: number
}

export function Learn({ mayBuild }: { mayBuild: boolean }): ReactNode {
  const lessons = useCommand<LessonRow[]>('academy lessons', {}, { refreshMs: 10_000 })
  return (
    <>
      <Loaded query={lessons}>
        {(rows) =>
          rows.length === 0 ? (
            <Notice>{t('Your teacher has not chosen any lessons yet.')}</Notice>
          ) : (
            <>
              {rows.every(({ isPassed }) => isPassed) && <Finish count={rows.length} mayBuild={mayBuild} />}
              <Course rows={rows} />
            </>
          )
        }
      </Loaded>
      <details>
        <summary>{t('Join a class')}</summary>
        <JoinClass />
      </details>
    </>
  )
}

function Finish({ count, mayBuild }: { count: number; mayBuild: boolean }): ReactNode {
  return (
    <Notice tone="good">
      <strong>{t('You have finished the course! Lessons passed: {count}.', { count })}</strong>{' '}
      {mayBuild ? (
        <Link page="academy" params={{ tab: 'build' }}>
          {t('Build a place of your own')}
        </Link>
      ) : (
        t('Next you can build places of your own. Ask your teacher to allow building.')
      )}
    </Notice>
  )
}

function Course({ rows }: { rows: readonly LessonRow[] }): ReactNode {
  const [firstOpen] = useState(() => (rows.find(({ isPassed }) => !isPassed) ?? rows[0])?.id)
  const [wanted, select] = useUrlState('lesson')
  const index = Math.max(
    0,
    rows.findIndex(({ id }) => id === (wanted || firstOpen)),
  )
  const page = useCommand<LessonPage>('academy lesson show', { lesson: rows[index]?.id })
  const options = rows.map(({ id, title, task, isPassed }, at) => ({
    value: id,
    label: `${at + 1}. ${showLesson({ title, text: task, hints: [] }, t).title}${isPassed ? ' ✓' : ''}`,
  }))
  const next = rows[index + 1] ?? rows.slice(0, index).find(({ isPassed }) => !isPassed)
  const label = t('Lesson ({passed} of {count} passed)', {
    passed: rows.filter(({ isPassed }) => isPassed).length,
    count: rows.length,
  })
  return (
    <Loaded query={page}>
      {(lesson) => (
        <Workbench key={lesson.id} lesson={lesson} onNext={next && (() => select(next.id))}>
          <Field label={label} options={options} value={lesson.id} onChange={select} />
        </Workbench>
      )}
    </Loaded>
  )
}

interface WorkbenchProps {
  readonly lesson: LessonPage
  readonly onNext: (() => void) | undefined
  readonly children: ReactNode
}

function Workbench({ lesson, onNext, children }: WorkbenchProps): ReactNode {
  const [saved] = useState(lesson.code)
  const draft = useDraft(
    { load: 'academy lesson show', save: 'academy lesson save' },
    { lesson: lesson.id },
    saved,
  )
  const [replay, setReplay] = useState<Playback>()
  const play = (frames: readonly Frame[], isExample = false) =>
    setReplay((last) => ({ frames, isExample, count: (last?.count ?? 0) + 1 }))
  const [result, setResult] = useState<Result>()
  const [avatar] = useCommand<AvatarSummary[]>('avatar list').data ?? []
  const shown = showLesson(lesson, t)
  const typed = draft.code ?? saved
  const code = typed === lesson.starter ? typed.replaceAll(/^\/\/ .*/gm, (line) => t(line)) : typed
  const showTrial = (trial: Trial) => setResult({ output: trialLines(trial), error: trial.error })
  const check = async () => {
    const {
      isPassed,
      feedback,
      output = [],
      replay: frames = [],
    } = await call<Grade>('academy lesson submit', { lesson: lesson.id, code })
    if (isPassed || hasEvents(frames)) play(frames)
    else setReplay(undefined)
    setResult({ output, isPassed, ...(isPassed ? { success: feedback } : { error: feedback }) })
  }
  const runExample = async () =>
    play((await call<Grade>('academy lesson demo', { lesson: lesson.id })).replay ?? [], true)
  const deploy = async () => {
    await call('avatar deploy', { name: avatar?.name, code })
    setResult({
      output: [],
      success: t('{name} runs this code now. Follow it on the Play tab.', { name: avatar?.name ?? '' }),
    })
  }
  const actions = (
    <Row>
      <small className="muted">{draft.status}</small>
      {avatar && <Button onClick={deploy}>{t('Deploy to {name}', { name: avatar.name })}</Button>}
      <Button onClick={async () => showTrial(await call<Trial>('avatar try', { code }))}>{t('Run')}</Button>
      <Button primary onClick={check}>
        {t('Check')}
      </Button>
    </Row>
  )
  return (
    <div className="workbench">
      <Card
        title={t('Lesson')}
        actions={lesson.hasDemo && <Button onClick={runExample}>{t('Run the example')}</Button>}
      >
        {children}
        <LessonText lesson={shown} playback={replay} onStartOver={() => draft.edit(lesson.starter)} />
        {replay && <Replay key={replay.count} frames={replay.frames} onClose={() => setReplay(undefined)} />}
      </Card>
      <Card title={t('Your code')} actions={actions}>
        {shown.task !== '' && (
          <div className="lesson-task">
            <MarkdownText text={shown.task} />
          </div>
        )}
        <CodeEditor
          label={t('Lesson code')}
          value={code}
          onChange={draft.edit}
          error={result?.error}
          height="max(190px, 100vh - 480px)"
        />
        <div className="feedback" role="status" aria-label={t('Feedback')} tabIndex={0}>
          <Feedback result={result} onNext={onNext} />
        </div>
        <TestEvent code={code} onResult={showTrial} />
      </Card>
    </div>
  )
}

function Feedback({
  result,
  onNext,
}: {
  result: Result | undefined
  onNext: (() => void) | undefined
}): ReactNode {
  if (result === undefined)
    return (
      <span className="muted">{t('Run shows what your code does. Check tests it against the lesson.')}</span>
    )
  const { output, error, success, isPassed } = result
  return (
    <>
      {error !== undefined && <Notice tone="warn">{plainError(error)}</Notice>}
      {success !== undefined && (
        <Row>
          <Notice tone="good">{translateMessage(success)}</Notice>
          {isPassed === true && onNext && (
            <Button primary onClick={onNext}>
              {t('Next lesson')}
            </Button>
          )}
        </Row>
      )}
      {output.length > 0 && <Code>{output.join('\n')}</Code>}
      {output.length === 0 && (error ?? success) === undefined && (
        <span className="muted">{t('Your code ran, and printed nothing.')}</span>
      )}
    </>
  )
}

interface LessonTextProps {
  readonly lesson: ShownLesson
  readonly playback: Playback | undefined
  readonly onStartOver: () => void
}

/** A replay leaves less room, so the part that it is about stays in view. So does a new hint. */
function LessonText({ lesson, playback, onStartOver }: LessonTextProps): ReactNode {
  const [hints, setHints] = useState(0)
  const box = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (playback?.isExample === true)
      box.current?.scrollTo(0, box.current.querySelector('pre')?.offsetTop ?? 0)
    else if (playback !== undefined && lesson.task === '') box.current?.scrollTo(0, box.current.scrollHeight)
  }, [playback])
  useEffect(() => {
    if (hints > 0) box.current?.scrollTo(0, box.current.scrollHeight)
  }, [hints])
  return (
    <>
      <div className="lesson-text" tabIndex={0} ref={box}>
        <MarkdownText text={lesson.text} />
        {lesson.hints.slice(0, hints).map((text, at) => (
          <Notice key={at}>
            <MarkdownText text={text} />
          </Notice>
        ))}
      </div>
      <Row>
        <Button disabled={hints >= lesson.hints.length} onClick={() => setHints(hints + 1)}>
          {t('Hint')}
        </Button>
        <Button confirm={t('Replace your code with the starter code?')} onClick={onStartOver}>
          {t('Start over')}
        </Button>
      </Row>
    </>
  )
}
