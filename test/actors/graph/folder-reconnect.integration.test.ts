// Linked folders whose devices reconnect over the network, so that their changes arrive in several parts.
import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { write } from './linked.ts'
import { eventually, filesIn, folderWith, open } from './support.ts'

test.each([
  ['image.png', () => `\0${randomBytes(8).toString('hex')}`],
  ['drawing.canvas', () => JSON.stringify(randomBytes(9).toString('base64'))],
])('only the last offline saves of %s conflict', async (file, content) => {
  const [a, b] = [await open('a', { ignore: ['padding'] }), await open('b', { ignore: ['padding'] })]
  const [left, right] = [folderWith({ [file]: content() }), folderWith()]
  await Promise.all([a.folder.add(left), b.folder.add(right)])
  await b.sync.pair((await a.sync.invite()).code)
  await eventually(() => Object.keys(filesIn(right))).toEqual([file])
  await b.sync.pause()
  const scan = () => Promise.all([a.folder.sync(), b.folder.sync()])
  for (let save = 0; save < 3; save++) {
    for (const root of [left, right]) write(root, file, content())
    await scan()
    // An ignored note fills a batch, so that the next save arrives separately.
    if (file.endsWith('.canvas'))
      a.put(`padding/${save}`, randomBytes(270_000).toString('base64url').replaceAll(/[-_]/g, ''))
  }
  const starts = (root: string) =>
    Object.values(filesIn(root))
      .map((text) => text.slice(0, 20))
      .toSorted()
  const last = [left, right].flatMap(starts).toSorted()
  await b.sync.resume()
  for (const root of [left, right]) await eventually(() => starts(root)).toEqual(expect.arrayContaining(last))
  await scan()
  expect([left, right].map(starts)).toEqual([last, last])
})
