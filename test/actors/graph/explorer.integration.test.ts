// The main use, with two processes and Chromium.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { runCli, serveProcesses } from '../../support/serve.ts'
import { eventually, filesIn, folderWith, vault } from './support.ts'

const exact = { exact: true }
const serve = (name: string) => serveProcesses({ apps: ['graph'], config: { graph: { name } } })

test.skipIf(!hasChromium)('imports, searches, pairs, merges offline edits, tags and chats', async () => {
  await using first = await serve('laptop')
  await using second = await serve('phone')
  const [laptop, phone] = [first.nodes[0]!, second.nodes[0]!]
  expect(
    (await runCli(['graph', 'import', '.', '--data', laptop.data], { cwd: folderWith(vault) })).stdout,
  ).toMatch(/^5 added/)
  await using ui = await openInspector(laptop, '')
  const { page } = ui
  const click = (name: string, role: 'button' | 'link' | 'tab' = 'button') =>
    page
      .getByRole(role, { name, ...exact })
      .first()
      .click()
  const review = async (name: string) => {
    expect.soft(await ui.axe()).toEqual([])
    if (process.env['SCREENSHOTS']) await ui.screenshot(join(process.env['SCREENSHOTS'], `${name}.png`))
  }

  await page.getByLabel('Search notes').fill('roast')
  await review('search')
  await click('Tomato soup', 'link')
  await eventually(() => page.evaluate('document.querySelector(".note-text img")?.naturalWidth')).toBe(1)
  await click('pomodori', 'link')
  await click('Set a passphrase', 'link')
  await page.getByLabel('Code', exact).fill((await phone.call('graph invite')).code)
  await click('Pair')
  const id = 'garden/Tomatoes'
  await eventually(() => phone.call('graph list')).toHaveLength(5)
  await click('Invite a device')
  await review('devices')
  await click('Pause sync')
  await page.getByText('Resume sync').waitFor()

  const { text } = await phone.call('graph get', { id })
  await phone.call('graph put', { id, text: `From the phone.\n\n${text}` })
  await ui.goto(`graph?note=${encodeURIComponent(id)}`)
  await click('Edit')
  const addition = '\n- [ ] From the <b>laptop</b> & more'
  await page.getByLabel('Text', exact).press('Control+End')
  await page.keyboard.press('Enter')
  await page.keyboard.insertText(addition.trim())
  await page.reload()
  await eventually(() => laptop.call('graph get', { id })).toMatchObject({ text: text + addition })
  await click('Done')
  await page.locator('li', { hasText: '<b>laptop</b> & more' }).waitFor()
  await laptop.call('graph sync', { action: 'resume' })
  await page.getByText('From the phone.').waitFor()
  await eventually(() => phone.call('graph get', { id })).toMatchObject({
    text: `From the phone.\n\n${text}${addition}`,
  })
  const { version: base } = await laptop.call('graph get', { id })
  for (const count of ['once', 'thrice'])
    await laptop.call('graph put', {
      id,
      base,
      text: `From the phone.\n\n${text.replace('twice', count)}${addition}`,
    })
  await page.getByText('Conflict in text').waitFor()
  await review('note')
  await click('Keep version 2')
  await eventually(() => laptop.call('graph conflicts')).toEqual([])
  expect((await laptop.call('graph get', { id })).text).toContain('Water **thrice** a week')
  await click('Graph', 'tab')
  await page.getByText('東京').first().waitFor()
  await review('view')

  await click('Agents', 'tab')
  await click('Install tagger')
  await page.getByText('No changes yet').waitFor()
  await ui.goto('graph')
  await click('New note')
  await page.getByLabel('Name', exact).fill('Monday')
  await click('Create')
  await page.getByLabel('Text', exact).pressSequentially('Agenda for the week')
  await click('Done')
  await page.getByText('#meeting').waitFor()
  await click('Agents', 'tab')
  await review('agents')

  await click('Chat', 'tab')
  await page.getByLabel('Message', exact).fill('Are the notes there?')
  await click('Send')
  await eventually(() => phone.call('graph chat read', { chat: 'laptop' })).toHaveLength(1)
  await phone.call('graph chat send', { chat: 'laptop', text: 'All of them.' })
  await page.getByText('All of them.').waitFor()
  await review('chat')
  expect(ui.errors).toEqual([])
})

test.skipIf(!hasChromium)('edits as the user types, beside another writer', async () => {
  await using service = await serve('laptop')
  const laptop = service.nodes[0]!
  const root = folderWith({
    'Home.md':
      'top\n\n```\n- [ ] code\n```\n\n> [!warning] Careful\n> - [ ] water\n\n![[Soup#Steps]]\n\n' +
      'A ==bright **idea**==[^1] costs $5 or $6, %%secret%% and $x^2$ `%%code%%`.\n\n$$\n\\frac{a}{b}\n$$\n\n%%\nsecret\n\nsecret\n%%\n\n[^1]: A source.\n\n',
    'food/Soup.md': '---\n# kept\nserves: 2\n---\nIntro\n\n## Steps\n\nRoast first.\n\n## Later\n\nFreeze.\n',
    'days/2020-01-01.md': 'Made [[Soup]] today.',
  })
  await laptop.call('graph folder add', { path: root })
  await using ui = await openInspector(laptop, 'graph?note=Home')
  const { page } = ui
  const click = (name: string) =>
    page
      .getByRole('button', { name, ...exact })
      .first()
      .click()
  const review = async (name: string) => {
    expect.soft(await ui.axe()).toEqual([])
    if (process.env['SCREENSHOTS']) await ui.screenshot(join(process.env['SCREENSHOTS'], `${name}.png`))
  }
  await eventually(() => page.locator('.note-embed').innerText()).toMatch(/^Soup\s+Steps\s+Roast first.$/)
  await page.locator('.note-callout').getByRole('checkbox').click()
  await eventually(() => filesIn(root)['Home.md']).toMatch(/- \[ \] code[^]*- \[x\] water/)
  await page.getByRole('checkbox', { checked: true }).waitFor()
  const shown = page.locator('.note-text').first()
  expect([
    await shown.locator('mark').innerText(),
    await shown.locator('math').count(),
    await shown.getByLabel('Footnotes').innerText(),
  ]).toEqual(['bright idea', 2, 'A source.'])
  expect(await shown.innerText()).toMatch(/^(?![^]*secret)[^]*\$5 or \$6[^]*%%code%%/)
  await review('rendered')

  const before = filesIn(root)['Home.md']!
  await click('Edit')
  await page.getByLabel('Text', exact).press('Control+End')
  const sentence = 'One word after another, with pauses that start saves. '
  const typing = page.keyboard.type(sentence, { delay: 90 })
  writeFileSync(join(root, 'Home.md'), before.replace('top', 'changed elsewhere'))
  await typing
  await page.keyboard.type('[[so')
  await page.getByRole('option', { name: /^Soup/ }).click()
  const edited = `${before.replace('top', 'changed elsewhere')}${sentence}[[Soup]]`
  await eventually(() => filesIn(root)['Home.md']).toBe(edited)

  await click('food')
  await page.getByRole('navigation', { name: 'Folders' }).getByRole('link', { name: 'Soup' }).click()
  await page.getByText('Made [[Soup]] today.').waitFor()
  await click('Edit')
  await page.getByLabel('serves').fill('4')
  await review('editor')
  await click('Done')
  await click('Rename')
  await page.getByLabel('Name', exact).fill('food/Broth')
  await click('Rename and update links')
  await eventually(() => filesIn(root)).toEqual({
    'Home.md': edited.replaceAll('Soup', 'Broth'),
    'food/Broth.md': expect.stringMatching(/^---\n# kept\nserves: 4\n---\nIntro/),
    'days/2020-01-01.md': 'Made [[Broth]] today.',
  })
  await page.getByText('food/Broth', exact).first().waitFor()
  await page
    .getByLabel('File', exact)
    .setInputFiles({ name: 'pot.png', mimeType: 'image/png', buffer: Buffer.alloc(5_000_000) })
  await click('Attach')
  await eventually(() => filesIn(root)['food/pot.png']?.length).toBe(5_000_000)
  await page.setViewportSize({ width: 390, height: 800 })
  await review('phone')
  await click('Today')
  await eventually(() => Object.keys(filesIn(root))).toContainEqual(expect.stringMatching(/^days\/20(?!20)/))
  expect(ui.errors).toEqual([])
})

test.skipIf(!hasChromium)(
  'on a phone, a note comes first and fits, links reach headings, and history marks words',
  async () => {
    await using service = await serve('laptop')
    const node = service.nodes[0]!
    const id = `Areas/${'Unbroken'.repeat(8)}`
    const wide = `Area ($h$):\n$$\n${'x^2 + '.repeat(40)}1\n$$\n\n$${'y + '.repeat(40)}1$\n\n${'| column '.repeat(14)}|\n${'| - '.repeat(14)}|\n\n\`\`\`\n${'code '.repeat(50)}\n\`\`\``
    const filler = 'Filler\n\n'.repeat(40)
    await node.call('graph put', {
      id: 'Long',
      text: `# Top\n\n${filler}## Step 2: *mix*\n\n[back](#top)\n\n${filler}`,
    })
    const put = (dose: number) =>
      node.call('graph put', { id, text: `Take ${dose} mg. [[Long#Step 2 mix|steps]]\n\n${wide}` })
    const { version } = await put(10)
    await put(20)
    expect((await node.call('graph get', { id, at: version })).text).toContain('10 mg')
    expect((await runCli(['graph', 'get', id, '--at', '2999-01-01', '--data', node.data])).stdout).toContain(
      '20 mg',
    )

    await using ui = await openInspector(node, '')
    const { page } = ui
    const review = async (name: string) => {
      expect.soft(await ui.axe()).toEqual([])
      if (process.env['SCREENSHOTS']) await ui.screenshot(join(process.env['SCREENSHOTS'], `${name}.png`))
    }
    await page.setViewportSize({ width: 390, height: 800 })
    await ui.goto(`graph?note=${encodeURIComponent(id)}`)
    await eventually(() => page.locator('math').count()).toBe(3)
    await review('narrow')
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390)
    expect((await page.locator('.note-text').boundingBox())!.y).toBeLessThan(300)
    await page.getByRole('button', { name: 'Changes' }).first().click()
    expect([await page.locator('del').innerText(), await page.locator('ins').innerText()]).toEqual([
      '10',
      '20',
    ])
    await review('changes')
    await page.keyboard.press('Escape')
    for (const [link, name] of [
      ['steps', 'Step 2: mix'],
      ['back', 'Top'],
      ['back', 'Top'],
    ] as const) {
      await page.getByRole('link', { name: link, ...exact }).click()
      await eventually(async () =>
        Math.abs((await page.getByRole('heading', { name }).boundingBox())!.y - 75),
      ).toBeLessThan(75)
    }
    expect(ui.errors).toEqual([])
  },
)
