// A writer in Chromium: pictures, several tabs while the server is down, deletion and history.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { webFolder } from '../../../node/inspector/web-build.ts'
import { hasChromium, launchChromium, openInspector } from '../../support/browser.ts'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'
import { eventually, folderWith } from './support.ts'

const sendPicture = (event: string) => `(async () => {
  const canvas = new OffscreenCanvas(120, 60)
  canvas.getContext('2d').fillRect(0, 0, 120, 60)
  const data = new DataTransfer()
  data.items.add(new File([await canvas.convertToBlob()], 'image.png', { type: 'image/png' }))
  document.querySelector('.cm-content').dispatchEvent(${event})
})()`

test.skipIf(!hasChromium)(
  'keeps a new note, its pictures and the text of every tab through a restart',
  async () => {
    await webFolder()
    await using cleanup = new AsyncDisposableStack()
    const options = {
      apps: ['graph'],
      config: { graph: { name: 'laptop' } },
      data: folderWith(),
      http: { listen: `127.0.0.1:${await freePort()}` },
    }
    let service = cleanup.use(await serveInProcess(options))
    const { url, token } = service
    const context = await cleanup.use(await launchChromium()).newContext()
    await context.request.post(`${url}/api/v1/session`, { data: { token }, headers: { origin: url } })
    const text = async (id = 'Сад') => (await service.call('graph get', { id })).text
    const page = await context.newPage()
    const click = (name: string, tab = page) => tab.getByRole('button', { name, exact: true }).click()
    await page.goto(`${url}/#/account`)
    await page.getByRole('link', { name: 'Knowledge graph' }).click()
    await click('New note')
    await page.keyboard.type('Сад')
    page.once('dialog', (question) => void question.dismiss())
    await Promise.all([page.waitForEvent('dialog'), page.evaluate('history.back()')])
    await page.keyboard.type('\nПла')
    await page.locator('.cm-focused').waitFor()
    await page.keyboard.type('ны\n\n')
    await page.evaluate(sendPicture("new ClipboardEvent('paste', { clipboardData: data })"))
    for (let drops = 0; drops < 2; drops++)
      await page.evaluate(
        sendPicture("new DragEvent('drop', { dataTransfer: data, clientX: 900, clientY: 700 })"),
      )
    await eventually(() => text()).toMatch(
      /^Планы\n\n!\[\[image \w+\.png]]!\[\[image\.png]]!\[\[image 2\.png]]$/,
    )
    await eventually(() => page.locator('.note-pictures img').count()).toBe(3)
    const whole = `Наши ${await text()}\n\nКрыжовник`

    const second = await context.newPage()
    await second.goto(page.url())
    await click('Edit', second)
    await second.locator('.cm-focused').waitFor()
    await service.stop()
    await second.keyboard.type('Наши ')
    await page.keyboard.type('\n\nКрыжовник')
    await second.close()
    service = cleanup.use(await serveInProcess(options))
    await eventually(() => text()).toBe(whole)
    await click('Done')
    await eventually(() =>
      page.evaluate('[...document.querySelectorAll(".note-text img")].map((image) => image.naturalWidth)'),
    ).toEqual([120, 120, 120])
    await page.getByRole('cell', { name: /\(\d+ edits\)/ }).waitFor()
    if (process.env['SCREENSHOTS'])
      await page.screenshot({ path: join(process.env['SCREENSHOTS'], 'writer.png'), fullPage: true })

    await service.call('graph put', { id: 'Грядка', text: '![[image.png]]' })
    const bed = await context.newPage()
    await bed.goto(`${url}/#/graph?note=Грядка`)
    const widths = () =>
      bed.evaluate('[...document.querySelectorAll(".note-text img")].map((image) => image.naturalWidth)')
    await eventually(widths).toEqual([120])
    await bed.close()

    await click('Delete')
    await page.getByText('You have deleted this note').waitFor()
    expect((await service.call('graph get', { id: 'Грядка' })).targets).toEqual([['image.png', 'image.png']])
    await click('Undo')
    await click('Delete')
    await page.getByRole('tab', { name: 'Deleted' }).click()
    await click('Restore')
    await page.getByText('No deleted notes').waitFor()
    expect(await text()).toBe(whole)

    await page.goto(`${url}/#/graph?note=Грядка`)
    await click('Remove')
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    await page.locator('.note-text img').waitFor({ state: 'detached' })

    // Release 0.6.0 stored a draft under the ID of its note.
    const { version: base } = await service.call('graph put', { id: 'Old', text: 'one' })
    const original = { title: 'Old', text: 'one', tags: [], properties: {} }
    const entry = [
      'troupe-graph-draft/2 ["laptop","admin"] Old',
      JSON.stringify({ id: 'Old', base, original, values: { ...original, text: 'one two' } }),
    ]
    await page.evaluate(`localStorage.setItem(...${JSON.stringify(entry)})`)
    await page.reload()
    await eventually(() => text('Old')).toBe('one two')
  },
)

test.skipIf(!hasChromium)(
  'a tab that has undone its deletion offers no Undo when another renames the note',
  async () => {
    await using service = await serveInProcess({ apps: ['graph'], config: { graph: { name: 'laptop' } } })
    await service.call('graph put', { id: 'Plan', text: 'first' })
    await using ui = await openInspector(service, 'graph?note=Plan')
    const button = (name) => ui.page.getByRole('button', { name, exact: true })
    await button('Delete').click()
    await button('Undo').click()
    await button('Edit').waitFor()
    await service.call('graph put', { id: 'Plan', text: 'first and later' })
    await service.call('graph rename', { id: 'Plan', to: 'Roadmap' })
    await ui.page.getByText('This note was renamed to').waitFor()
    if (process.env['SCREENSHOTS']) await ui.screenshot(join(process.env['SCREENSHOTS'], 'renamed.png'))
    expect(await button('Undo').count()).toBe(0)
    await ui.page.getByRole('link', { name: 'Roadmap' }).first().click()
    await ui.page.getByText('first and later').first().waitFor()
  },
)

test.skipIf(!hasChromium)('a restored note whose name is taken says what it is called now', async () => {
  await using service = await serveInProcess({ apps: ['graph'], config: { graph: { name: 'laptop' } } })
  await service.call('graph put', { id: 'Plan', text: 'old' })
  await service.call('graph delete', { id: 'Plan' })
  await service.call('graph put', { id: 'Plan', text: 'new' })
  await using ui = await openInspector(service, 'graph')
  await ui.page.getByRole('tab', { name: 'Deleted' }).click()
  await ui.page.getByRole('button', { name: 'Restore', exact: true }).click()
  await ui.page.getByText('Restored as "Plan (restored)"').waitFor()
})
