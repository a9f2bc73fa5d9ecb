// A wrong option is refused, because ignoring it would widen the results.
import { expect, test } from 'vitest'
import { openSearchIndex } from 'troupe/search'

test.each<any>([
  [{ scopes: 't1' }, 'scopes is not one of the fields'],
  [{ scope: null }, 'scope must be text'],
  [{ scope: ['t1'] }, 'scope must be text'],
  [{ filter: async (id) => id === 'a' }, 'filter must not be asynchronous'],
  [{ filter: (id) => Promise.resolve(id === 'a') }, 'filter must not be asynchronous'],
  [{ mode: 'txt' }, 'mode must be one of'],
  [{ match: 'some' }, 'match must be one of'],
  [{ limit: '1' }, 'limit must be a whole number'],
])('%o', async (options, problem) => {
  using index = await openSearchIndex()
  index.putAll(['a', 'b'].map((id, at) => ({ id, text: 'parcel', scope: `t${at + 1}` })))
  await expect(index.search('parcel', options)).rejects.toThrow(problem)
  expect(() => index.searchText('parcel', options)).toThrow(problem)
})

test('an index with a misspelt database is not opened in memory', async () => {
  await expect(openSearchIndex({ databse: 'x.db' } as any)).rejects.toThrow('there is no option "databse"')
})
