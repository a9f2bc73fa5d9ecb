// Tables with one label or relation in each file.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith, open } from './support.ts'

const byFile = { type: '{file}' }
const overlapping = {
  'Person.csv': 'id,age\n1,30\n2,40\n',
  'City.csv': 'id,size\n1,700\n3,2000\n',
  'livesIn.csv': 'from,to\n1,3\n2,1\n2,3\n',
}
const relations = {
  'Person.csv': 'id\na\nb\n',
  'knows.csv': 'from,to,since\na,b,2001\n',
  'likes.csv': 'from,to,since\na,b,2005\n',
}

test.each([false, true])('edges at a disputed ID are bad rows (as nodes: %s)', async (edgesAsNodes) => {
  const device = await open('laptop')
  const { problems } = await device.import(folderWith(overlapping), undefined, { ...byFile, edgesAsNodes })
  expect(problems.map(({ file }) => file)).toEqual([
    'Person.csv, record 1',
    'livesIn.csv, record 1',
    'livesIn.csv, record 2',
  ])
  expect(['1', '2'].map((from) => device.graph.edges({ from }).length)).toEqual([0, 1])
})

test("a later table does not change another table's label", async () => {
  const [device, folder] = [await open('laptop'), folderWith(overlapping)]
  await device.import(join(folder, 'Person.csv'), undefined, byFile)
  const { problems } = await device.import(join(folder, 'City.csv'), undefined, byFile)
  expect(problems).toMatchObject([{ problem: expect.stringContaining('ID spaces') }])
  expect(device.graph.get('1').type).toBe('Person')
})

test('another type replaces the edges of a table', async () => {
  const [device, folder] = [await open('laptop'), folderWith(relations)]
  const edges = () =>
    device.graph
      .edges({ from: 'a' })
      .map(({ type, properties }) => `${type} ${properties.since}`)
      .toSorted()
  expect((await device.import(folder)).problems).toHaveLength(1)
  expect(edges()).toEqual(['related 2001'])
  for (const [type, suffix] of [
    ['{file}', ''],
    [undefined, ''],
    ['{file}2', '2'],
    ['{file}', ''],
  ]) {
    expect((await device.import(folder, undefined, { type })).problems).toEqual([])
    expect(edges()).toEqual([`knows${suffix} 2001`, `likes${suffix} 2005`])
  }
  await expect(device.import(folder, undefined, { type: '{File}' })).rejects.toThrow('the option type')
})
