// A pupil types the whole course in a Russian browser, on the guide's classroom command, and travels to their own node.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { connect } from 'troupe/client'
import { builtInLessons } from '../../../actors/academy/course/built-in.ts'
import { webFolder } from '../../../node/inspector/web-build.ts'
import { hasChromium, launchChromium } from '../../support/browser.ts'
import { freePort } from '../../support/programs.ts'
import { adminToken, runCli, troupeArgs } from '../../support/serve.ts'
import { eventually, password } from './support.ts'

function start(line: string, cwd: string): AsyncDisposable {
  const env = { ...process.env, TROUPE_ADMIN_TOKEN: adminToken }
  const child = spawn(process.execPath, [...troupeArgs, ...line.split(' '), '--threads=0'], {
    cwd,
    env,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const exited = once(child, 'exit')
  return {
    async [Symbol.asyncDispose]() {
      child.kill()
      await exited
    },
  }
}

// Only Linux has the second loopback address that stands for the classroom's network.
test.skipIf(!hasChromium || process.platform !== 'linux')(
  'a pupil finishes the course in Russian',
  async () => {
    await webFolder()
    await using cleanup = new AsyncDisposableStack()
    const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-classroom-'))).path
    const [host, port] = [`127.0.0.1:${await freePort()}`, await freePort()]
    cleanup.use(
      start(
        `serve --app academy --data ./school --nodes 2 --http ${host} --listen 127.0.0.2:${port} --label proxy --set academy.laptops=confined`,
        folder,
      ),
    )
    const school = cleanup.use(connect(`http://${host}`, { token: adminToken, connectTimeoutMs: 90_000 }))
    const call = (name: string, input = {}): Promise<any> => school.call(name, input)
    const online = (count: number) =>
      eventually(async () =>
        expect((await call('academy node list')).filter(({ isOnline }) => isOnline)).toHaveLength(count),
      )
    await online(2)
    const { code } = await call('academy class create', { name: '7Б' })

    const page = await cleanup
      .use(await launchChromium())
      .newPage({ locale: 'ru-RU', viewport: { width: 1_366, height: 680 }, reducedMotion: 'reduce' })
    const click = (name: string, role: 'button' | 'tab' | 'link' = 'button') =>
      page.getByRole(role, { name, exact: true }).click()
    const review = async (name: string) => {
      if (process.env['SCREENSHOTS'])
        await page.screenshot({ path: join(process.env['SCREENSHOTS'], `ru-${name}.png`) })
    }
    const travel = async (line: string, node: string) => {
      await click('Играть', 'tab')
      await page.getByLabel('Терминал мира').pressSequentially(`${line}\n`)
      await eventually(async () =>
        expect((await call('avatar show', { name: 'Ёжик' })).memory.nodes.at(-1)).toBe(node),
      )
    }
    await page.goto(`http://${host}/`)
    await page.getByRole('link', { name: 'Зарегистрироваться как ученик' }).waitFor()
    await review('sign-in')
    await page.goto(`http://${host}/#/academy-join?code=${code}`)
    await page.getByRole('main').getByRole('link', { name: 'Войти' }).waitFor()
    await page.getByLabel('Имя пользователя').pressSequentially('ученик')
    await page.getByLabel('Пароль').pressSequentially(`${password}\n`)
    await click('Играть', 'tab')
    await page.getByLabel('Имя аватара').pressSequentially('Ёжик\n')
    await page.getByLabel('Терминал мира').waitFor()
    await click('Уроки', 'tab')

    for (const { id, solution, needsTravel } of builtInLessons()) {
      await eventually(async () => expect(await page.getByLabel(/^Урок \(/).inputValue()).toBe(id))
      await page.getByLabel('Код урока').press('Control+a')
      for (const line of solution.trim().split('\n')) {
        await page.keyboard.type(line.trim())
        await page.keyboard.press('Enter')
      }
      for (const part of ['.lesson-task', '.editor']) {
        const { y, height } = (await page.locator(part).boundingBox())!
        expect([y > 0, y + height < 680], `${part} of ${id}`).toEqual([true, true])
      }
      if (needsTravel) {
        await click('Загрузить в Ёжик')
        await page.getByText('теперь выполняет этот код').waitFor()
        const other = (await call('avatar show', { name: 'Ёжик' })).node === 'n1' ? 'n2' : 'n1'
        await travel(`travel ${other}`, other)
        await click('Уроки', 'tab')
      }
      await click('Проверить')
      await page.getByText('Вы получили 10 кредитов').waitFor()
      if (id === 'loops') await review(id)
      if (id !== 'courier') await click('Следующий урок')
    }
    await page.getByText('Вы прошли 25 уроков').waitFor()
    await review('finish')
    await call('academy class building', { name: '7Б', action: 'allow' })
    await click('Постройте собственную локацию', 'link')
    await page.getByLabel('Имя объекта').pressSequentially('сад\n')
    await page.getByRole('cell', { name: 'ученик/сад' }).waitFor()

    await call('user grant', { name: 'ученик', role: 'developer' })
    await page.reload()
    await click('Узлы', 'tab')
    await page.getByLabel('Имя узла').pressSequentially('laptop\n')
    const [joinLine, serveLine] = (await page.locator('pre').innerText())
      .replaceAll(/^troupe /gm, '')
      .split('\n')
    expect(serveLine).toContain(`/ip4/127.0.0.2/tcp/${port + 1}`)
    expect(await runCli(joinLine!.split(' '), { cwd: folder })).toMatchObject({ code: 0 })
    cleanup.use(start(`${serveLine} --http 127.0.0.1:0`, folder))
    await online(3)
    await eventually(async () =>
      expect(await call('academy node list')).toContainEqual(
        expect.objectContaining({ name: 'laptop', kind: 'local', owner: 'ученик' }),
      ),
    )
    await travel('home', 'laptop')
    await review('play')
    await page.getByLabel('Язык').selectOption('en')
    await click('Learn', 'tab')
    await page.getByRole('heading', { name: 'Your task' }).waitFor()
  },
)
