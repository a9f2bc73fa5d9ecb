// Every language covers the pupil's pages, the lessons, and the feedback that the grader really gives.
import { globSync, readFileSync, readdirSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { scriptApi } from '../../../actors/academy/avatar/script-api.ts'
import { builtInLessons } from '../../../actors/academy/course/built-in.ts'
import { gradeLesson } from '../../../actors/academy/course/grading.ts'
import { hasEvents } from '../../../actors/academy/course/replay.ts'
import { loadScene } from '../../../actors/academy/course/scene.ts'
import { showLesson } from '../../../actors/academy/web/classes/lesson-text.ts'
import { memoText } from '../../../actors/academy/web/statement-text.ts'
import { translateRow, worldTexts } from '../../../actors/academy/web/world-text.ts'
import { Catalogue } from '../../../node/inspector/web/data/catalogue.ts'

const folder = 'actors/academy/web/locales'
const read = (language: string, name: string): Record<string, string> =>
  JSON.parse(readFileSync(`${folder}/${language}/${name}.json`, 'utf8'))
const open = (language: string) =>
  new Catalogue(
    language,
    { ...read(language, 'pages'), ...read(language, 'lessons'), ...read(language, 'world') },
    read(language, 'messages'),
  )
const grade = (id: string, source: string) =>
  gradeLesson(
    { language: 'javascript', source },
    builtInLessons().find((lesson) => lesson.id === id)!,
  )

describe.each(readdirSync(folder))('the language %s', (language) => {
  const catalogue = open(language)
  const translate = (text: string) => catalogue.text(text) ?? text

  test('has every text of the pages', () => {
    const texts = globSync('{actors/academy,actors/identity,node/inspector}/web/**/*.{ts,tsx}').flatMap(
      (file) => Array.from(readFileSync(file, 'utf8').matchAll(/\bt\(\s*'([^']+)'/g), ([, text]) => text!),
    )
    expect(texts.length).toBeGreaterThan(200)
    for (const text of [...texts, ...worldTexts, ...scriptApi.map(({ summary }) => summary)]) {
      const values = Array.from(text.matchAll(/\{(\w+)\}/g), ([, name]) => [name, 2])
      expect
        .soft(catalogue.text(text, values.length > 0 ? Object.fromEntries(values) : undefined), text)
        .toBeDefined()
    }
  })

  test('has a valid message for each template', () => {
    for (const key of Object.keys(read(language, 'messages'))) {
      const english = key.replaceAll(/\{\w+\}/g, '2')
      expect.soft(catalogue.message(english)).not.toBe(english)
    }
  })

  test.each(builtInLessons())(
    'has the lesson $id and its advice, unless a teacher has changed it',
    async (lesson) => {
      const shown = showLesson(lesson, translate)
      expect(shown.title).not.toBe(lesson.title)
      expect(shown.task).toContain(translate('## Your task'))
      expect(shown.text).toContain(/```[^]*```/.exec(lesson.text)![0])
      expect(shown.hints.filter((hint) => lesson.hints.includes(hint))).toEqual([])
      const { steps } = await loadScene(lesson.scene)
      const advice = steps.flatMap((step) => [step, ...step.cases].flatMap((one) => one.advice ?? []))
      expect(advice.filter((text) => catalogue.message(text) === text)).toEqual([])
      const changed = showLesson({ ...lesson, text: `${lesson.text} Be quick.` }, translate)
      expect(changed.text + changed.task).toBe(`${lesson.text} Be quick.`)
    },
  )
})

describe('feedback in Russian', () => {
  const catalogue = open('ru')

  test.each(builtInLessons())('leaves no English in $id', async ({ id, starter, solution, mistakes }) => {
    for (const source of [starter, solution, ...mistakes.map(({ code }) => code)]) {
      const { feedback, replay = [] } = await grade(id, source)
      for (const english of [
        feedback,
        ...replay.filter(({ kind }) => kind !== 'print').map(({ text }) => text),
      ]) {
        const prose = catalogue.message(english).replaceAll(/"(\\.|[^"\\])*"|«.*?»|\b(function|let) /g, '…')
        expect.soft(prose, english).not.toMatch(/[a-z] [a-z]/i)
      }
    }
  })

  test.each([
    ['Plums ripen here.', 'Здесь зреют сливы.'],
    ['[x] Print a line', '[x] Выведите строку'],
    ['scout says: Hi. You take: gem.  nothing', 'scout говорит: Hi. You take: gem.  nothing'],
    ['You tell scout: Password', 'Вы пишете scout: Password'],
    [
      'scout offers gem for your ore. Type "accept scout" or "decline scout".',
      'scout предлагает gem (самоцвет) за ваш ore (руда). Наберите "accept scout" или "decline scout".',
    ],
    ['Plaza', 'Plaza (Площадь)'],
    ['mine: Mine', 'mine: Mine (Шахта)'],
    ['Items: apple, big-apple, sword', 'Предметы: apple (яблоко), big-apple, sword'],
    ['Avatars: apple', 'Аватары: apple'],
    ['You go to lake.', 'Вы идёте в lake (озеро).'],
    ['You carry: gem, ore.', 'У вас: gem (самоцвет), ore (руда).'],
    ['You give gem to fish.', 'fish получает от вас: gem (самоцвет).'],
    ['You trade gem for ore.', 'Вы меняете gem (самоцвет) на ore (руда).'],
    [
      '5 points: ore from mine for smith in workshop',
      'ore (руда) из mine (шахта) для smith в workshop (мастерская), очки: 5',
    ],
  ])("translates the terminal's row %s, apart from a player's words", (row, expected) => {
    expect(
      translateRow(row, {
        text: (text) => catalogue.text(text) ?? text,
        message: (text) => catalogue.message(text),
      }),
    ).toBe(expected)
  })

  test.each(['сщтыщдуюдщп(1)', 'сщтыщдуюдщп(эРуддщб цщкдвэ)', 'console.дщп(1)'])(
    'advises to switch the layout for %s',
    async (source) => {
      expect(catalogue.message((await grade('print', source)).feedback)).toContain('Переключите раскладку')
    },
  )

  test.each([
    ['lesson print', 'урок «Первый»'],
    ['rent on oslo', 'аренда на oslo'],
    ['delivery of gem', 'доставка: самоцвет'],
    ['payment', 'платёж'],
  ])("translates the statement's entry %s", (memo, expected) => {
    expect(
      memoText(
        memo,
        (text, values) => catalogue.text(text, values) ?? text,
        () => 'Первый',
      ),
    ).toBe(expected)
  })

  test.each([
    'The connection to ws://127.0.0.1:8080/api/v1/socket was lost: it was closed',
    'The request may have taken effect. Retry it if that is safe, or use an idempotency key.',
    '1: "title" is missing',
    'Correct it. The last valid version stays in use.',
    'Cannot use "?" as a class name',
  ])('translates the error %s', (english) => {
    expect(catalogue.message(english)).not.toMatch(/[a-z] [a-z]/i)
  })

  test('explains Russian quotation marks', async () => {
    const { feedback } = await grade('print', 'console.log(«Hello, world»)')
    expect(catalogue.message(feedback)).toContain('« — типографская кавычка')
  })

  test("keeps the pupil's own output", async () => {
    const { feedback } = await grade('print', "console.log('Passed. no action, got {x} <b>')")
    expect(catalogue.message(feedback)).toContain('Получилось: вывод "Passed. no action, got {x} <b>".')
  })

  test.each(['1 кредит.', '3 кредита.', '11 кредитов.', '21 кредит.'])('declines %s', (words) => {
    expect(
      catalogue.message(`You passed the lesson "sum" and earned ${words.split(' ')[0]} credits.`),
    ).toContain(words)
  })
})

test.each([
  ['print', false],
  ['functions', false],
  ['messages', true],
])('the replay of %s has events: %s', async (id, expected) => {
  const { replay = [] } = await grade(id, builtInLessons().find((lesson) => lesson.id === id)!.solution)
  expect(hasEvents(replay)).toBe(expected)
})

describe('a look-alike letter', () => {
  test.each([
    ['print', 'console', '\u0441onsole'],
    ['print', 'log', 'l\u043Eg'],
    ['print', 'Hello', '\u0397ello'],
    ['variables', 'pears', '\u0440ears'],
    ['conditions', 'ice', 'i\u0441e'],
    ['conditions', 'function', 'fun\u0441tion'],
    ['hello', 'onStart', '\u043EnStart'],
    ['messages', 'ping', '\u0440ing'],
    ['crashes', 'ok', '\u043E\u043A'],
  ])('is explained once in %s, in %s', async (id, right, wrong) => {
    const { solution } = builtInLessons().find((lesson) => lesson.id === id)!
    const { feedback } = await grade(id, solution.replace(right, wrong))
    expect(feedback.split(`${wrong} has the`)).toHaveLength(2)
  })

  test('is not blamed in Russian text or in a comment', async () => {
    const { feedback } = await grade('print', "// \u0441onsole\nconsole.log('а у нас\\nсор')")
    expect(feedback).not.toContain('letter')
  })
})
