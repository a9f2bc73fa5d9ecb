import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { folderWith } from './support.ts'

const notes = {
  lives: 'Он живёт в Москве.',
  capital: 'Москва — столица, и город большой.',
  keys: 'Ключи от новой квартиры.',
  Ёлка: 'Игрушки',
}

test('finds Russian words', async () => {
  await using node = await startNode({ apps: ['graph'], data: folderWith(), threads: 0 })
  for (const [id, text] of Object.entries(notes)) await node.apps.call('graph put', { id, text })
  const find = async (words: string, options = {}) =>
    (await node.apps.call<{ id: string }[]>('graph search', { words, ...options })).map(({ id }) => id)
  const asOnPage = { prefix: true, wordForms: true }

  expect(await find('Москва')).toEqual(['capital', 'lives'])
  expect(await find('Москва', asOnPage)).toEqual(['capital', 'lives'])
  expect(await find('"Москва"', asOnPage)).toEqual(['capital'])
  expect(await find('новая квартира', asOnPage)).toEqual(['keys'])
  expect(await find('ёлками', asOnPage)).toEqual(['Ёлка'])
  for (let length = 1; length <= 8; length++)
    expect(await find('квартиры'.slice(0, length), asOnPage)).toContain('keys')
  for (const typed of ['елк', 'ёлк'])
    expect(await node.apps.call('graph link-targets', { id: 'keys', typed })).toEqual([
      { id: 'Ёлка', target: 'Ёлка' },
    ])
})
