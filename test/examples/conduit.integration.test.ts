// Builds a copy of Conduit, and lets two users scroll, like and rename at the same time in Chromium.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../../scripts/source-tree.ts'
import { userEnvironment } from '../docs/program.ts'
import { hasChromium, launchChromium } from '../support/browser.ts'
import { serveProcesses } from '../support/serve.ts'

const recordFrames = `window.frames = []
new MutationObserver(() => frames.push([...document.querySelectorAll('article')].map((one) =>
  ({ title: one.querySelector('h2').textContent, isLiked: one.querySelector('button').ariaPressed === 'true' }))))
  .observe(document, { subtree: true, childList: true, attributes: true })`

test.skipIf(!hasChromium)('no row is missing and no like flickers', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-conduit-'))
  const cwd = join(folder.path, 'conduit')
  cpSync(join(root, 'examples/conduit'), cwd, { recursive: true })
  mkdirSync(join(cwd, 'node_modules'), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(folder.path, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/troupe'))
  for (const script of ['check', 'build'])
    execFileSync('npm', ['run', script], { cwd, env: userEnvironment() })
  await using service = await serveProcesses({
    apps: [join(cwd, 'app.ts')],
    env: { CONDUIT_SECRET: 's'.repeat(32) },
  })
  const node = service.nodes[0]!
  await using browser = await launchChromium()
  const errors: Error[] = []
  const users = await Array.fromAsync(['ada', 'bob'], async (name) => {
    const page = await browser.newPage()
    page.on('pageerror', (error) => errors.push(error))
    await page.goto(node.url)
    const form = page.getByRole('form', { name: 'Sign up' })
    for (const [label, text] of Object.entries({
      username: name,
      email: `${name}@example.com`,
      password: 'a long walk',
    }))
      await form.getByLabel(label).fill(text)
    await form.getByRole('button').click()
    await page.getByText('Sign out').waitFor()
    const token = await page.evaluate<string>('sessionStorage.token')
    const publish = (title) =>
      node.call(
        'article publish',
        { article: { title, description: `<b>by ${name}</b>`, body: 'text', tagList: [name] } },
        token,
      )
    for (let index = 0; index < 20; index++) await publish(`old ${name} ${index}`)
    return { name, page, publish }
  })
  const titles = async () =>
    (await node.call('article list', { limit: 100 })).articles.map(({ title }) => title)
  const old = await titles()
  for (const { page } of users) {
    await page.reload()
    await page.getByText('Show more').waitFor()
    await page.evaluate(recordFrames)
  }

  await Promise.all(
    users.map(async ({ name, page, publish }) => {
      for (let round = 0; round < 3; round++) {
        const publishing = Promise.all([1, 2, 3].map((index) => publish(`new ${name} ${round} ${index}`)))
        await page.getByText('Show more').click()
        await page
          .locator('article')
          .filter({ has: page.getByText(old[10 * round + 11], { exact: true }) })
          .getByRole('button')
          .click()
        await page.getByLabel('username').fill(`${name}${round}`)
        await page.keyboard.press('Enter')
        await page.getByText(`${name}${round}`).first().waitFor()
        await publishing
      }
    }),
  )

  for (const { page } of users) {
    await expect.poll(() => page.locator('h2').allTextContents()).toEqual(await titles())
    await expect
      .poll(async () => new Set(await page.locator('address').allTextContents()))
      .toEqual(new Set(['ada2', 'bob2']))
    await expect
      .poll(() => page.getByRole('button', { pressed: true }).allTextContents())
      .toEqual(['♥ 2', '♥ 2', '♥ 2'])
    let previous: { title: string; isLiked: boolean }[] = []
    for (const frame of await page.evaluate<(typeof previous)[]>('frames')) {
      const shown = frame.map(({ title }) => title).filter((title) => old.includes(title))
      expect(shown).toEqual(old.slice(0, shown.length))
      for (const { title, isLiked } of previous)
        expect(frame.filter((row) => row.title === title)).toMatchObject([isLiked ? { isLiked } : {}])
      previous = frame
    }
    expect(previous).toHaveLength(58)
  }
  expect(errors).toEqual([])
})
