// Two teachers with different courses on one server, in Chromium.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { lessonFile, password, startAcademy } from './support.ts'
import type { InspectorBrowser } from '../../support/browser.ts'

const click = ({ page }: InspectorBrowser, name: string) =>
  page.getByRole('button', { name, exact: true }).click()

async function confirm(ui: InspectorBrowser, name: string): Promise<void> {
  await click(ui, name)
  await ui.page.getByRole('dialog', { name: 'Are you sure?' }).getByRole('button', { name }).click()
}

async function review(ui: InspectorBrowser, name: string): Promise<void> {
  if (process.env['SCREENSHOTS'])
    await ui.page.screenshot({ path: join(process.env['SCREENSHOTS'], `${name}.png`) })
  expect([...(await ui.axe()), ...ui.errors]).toEqual([])
}

async function stepTo(ui: InspectorBrowser, kind: string): Promise<void> {
  await ui.page.getByLabel('Replay position').waitFor()
  while ((await ui.page.locator('.replay').getAttribute('data-kind')) !== kind) await click(ui, 'Step')
}

test.skipIf(!hasChromium)(
  'two teachers run their own courses, and a pupil replays a crash and a move',
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const school = cleanup.adopt(await startAcademy(), (academy) => academy.stop())
    const register = async (name: string, path: string) => {
      const ui = cleanup.use(await openInspector({ url: school.url }, path))
      await ui.page.setViewportSize({ width: 1_366, height: 768 })
      await ui.page.emulateMedia({ reducedMotion: 'reduce' })
      await ui.page.getByLabel('User name').fill(name)
      await ui.page.getByLabel('Password').fill(password)
      await click(ui, 'Register')
      await ui.page.getByLabel('Lesson code').waitFor()
      return ui
    }
    const openClass = async (letter: string, lessons: string[]) => {
      const teacher = await register(`teacher-${letter}`, 'academy-join')
      const { page } = teacher
      await school.call('user grant', { name: `teacher-${letter}`, role: 'teacher' })
      await page.reload()
      await teacher.goto('academy-classes?tab=lessons')
      await page
        .getByLabel('Lesson file')
        .fill(lessonFile.replace('Double it', `Exam ${letter}`).replace('twice', '<b>twice</b>'))
      await page.getByLabel('Lesson ID').fill('exam')
      await click(teacher, 'Save lesson')
      await page.getByText('the lesson is saved').waitFor()
      await teacher.goto('academy-classes')
      await page.getByLabel('Name of a new class').fill(`Year 8 ${letter}`)
      await click(teacher, 'Create class')
      await confirm(teacher, 'Hide all')
      const button = (lesson: string, name: string) =>
        page.getByRole('row', { name: lesson }).getByRole('button', { name })
      for (const lesson of lessons) {
        await button(lesson, 'Add').click()
        await button(lesson, 'Hide').waitFor()
      }
      await button(lessons[1]!, 'Up').click()
      await page.getByRole('row', { name: `1 ${lessons[1]}` }).waitFor()
      const link = await page.getByText(/#\/academy-join/).innerText()
      const pupil = await register(`pupil-${letter}`, link.split('#/')[1]!)
      await page.getByRole('cell', { name: `pupil-${letter}` }).waitFor()
      return {
        teacher,
        pupil,
        course: () =>
          pupil.page
            .getByLabel(/^Lesson \(/)
            .locator('option')
            .allTextContents(),
      }
    }
    const a = await openClass('A', ['Print a line', 'Exam A'])
    const b = await openClass('B', ['Move to another computer', 'Survive a restart'])
    await a.pupil.page.reload()
    await a.pupil.page.getByText('<b>twice</b>').waitFor()
    expect(await a.course()).toEqual(['1. Exam A', '2. Print a line'])
    expect(await b.course()).toEqual(['1. Survive a restart', '2. Move to another computer'])
    expect(await a.teacher.page.locator('body').innerText()).not.toMatch(/pupil-B|Year 8 B|Exam B/)
    expect(await b.teacher.page.locator('body').innerText()).not.toMatch(/pupil-A|Year 8 A|Exam A/)

    await click(a.teacher, 'Manage')
    await a.teacher.page.getByLabel('New password').fill('another long password')
    await review(a.teacher, 'manage')
    await click(a.teacher, 'Reset password')
    await a.teacher.page.getByText('The password is reset').waitFor()
    await click(a.teacher, 'Manage')
    await confirm(a.teacher, 'Remove from class')
    await a.teacher.page.getByText('No learner has joined yet').waitFor()

    await review(b.pupil, 'lesson')
    await click(b.pupil, 'Check')
    await stepTo(b.pupil, 'crash')
    await b.pupil.page.getByRole('img', { name: 'Your avatar is down' }).waitFor()
    await review(b.pupil, 'crash')
    await b.teacher.page.getByRole('cell', { name: 'Only memory survived' }).waitFor()
    await b.pupil.page.getByLabel(/^Lesson \(/).selectOption('migration')
    await b.pupil.page.getByText('several computers').waitFor()
    await click(b.pupil, 'Run the example')
    await stepTo(b.pupil, 'action')
    await b.pupil.page.getByRole('img', { name: 'Your avatar runs on cairo' }).waitFor()
    await b.pupil.page.getByText('memory: {"home":"oslo"}').waitFor()
    await review(b.pupil, 'move')
  },
)

test.skipIf(!hasChromium)(
  "a pupil with an account joins by a class's link, and the pages are in Russian",
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const school = cleanup.adopt(await startAcademy(), (academy) => academy.stop())
    for (const name of ['olga', 'vera']) await school.call('academy register', { name, password })
    await school.call('user grant', { name: 'vera', role: 'teacher' })
    const { code } = await school.call('academy class create', { name: '8A' })
    async function signIn(name: string) {
      const ui = cleanup.use(await openInspector({ url: school.url }, `academy-join?code=${code}`))
      await ui.page.evaluate(() => localStorage.setItem('troupe-language', 'ru'))
      await ui.page.reload()
      await ui.page.getByRole('main').getByRole('link', { name: 'Войти' }).click()
      await ui.page.locator('.sign-in [name=name]').fill(name)
      await ui.page.locator('.sign-in [name=password]').fill(password)
      await click(ui, 'Войти')
      await ui.page.locator('.academy').waitFor()
      return ui
    }
    const pupil = await signIn('olga')
    await pupil.page.getByText('Вы в классе 8A').waitFor()
    await pupil.goto('academy?tab=usage')
    await pupil.page.getByRole('row', { name: 'начальные кредиты (казна)' }).waitFor()
    await review(pupil, 'statement-ru')
    await pupil.goto('academy?tab=map')
    await pupil.page.getByText('нет аватаров').first().waitFor()
    await review(pupil, 'map-ru')

    const teacher = await signIn('vera')
    await teacher.goto('academy-classes')
    await teacher.page.locator('[name=name]').fill('8A')
    await teacher.page.locator('[name=name]').press('Enter')
    await teacher.page.getByText('Класс 8A уже есть').waitFor()
    expect(await teacher.page.getByRole('navigation').innerText()).not.toMatch(/[a-z]/i)
    await teacher.goto('academy-classes?tab=lessons')
    await teacher.page.getByRole('row', { name: 'Выведите строку' }).waitFor()
    expect(await teacher.page.getByRole('button', { name: 'Удалить' }).count()).toBe(0)
    expect(await school.call('academy class show', { name: '8A' })).toMatchObject([{ name: 'olga' }])
  },
)

test.skipIf(!hasChromium)(
  "a pupil who follows a class's link, and registers from the sign-in page, is in the class",
  async () => {
    await using school = await startAcademy()
    const { code } = await school.call('academy class create', { name: '8A' })
    await using ui = await openInspector({ url: school.url }, `academy-join?code=${code}`)
    const { page } = ui
    await page.getByRole('main').getByRole('link', { name: 'Sign in' }).click()
    await page.getByRole('link', { name: 'Register as a pupil' }).click()
    await page.getByLabel('Join code').waitFor()
    await page.getByLabel('User name').fill('olga')
    await page.getByLabel('Password').fill(password)
    await click(ui, 'Register')
    await page.getByLabel('Lesson code').waitFor()
    expect(await school.call('academy class show', { name: '8A' })).toMatchObject([{ name: 'olga' }])
  },
)
