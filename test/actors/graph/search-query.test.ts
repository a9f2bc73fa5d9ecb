import { expect, test } from 'vitest'
import { parseSearch } from '../../../actors/graph/store/search/search-query.ts'

test.each(['file:shop', 'a line:(b c)', '-task-todo:a', '[rating:6]', '(a OR b) c'])(
  'refuses the operator in %s, and finds it as quoted text',
  (query) => {
    expect(() => parseSearch(query)).toThrow('not supported')
    expect(parseSearch(`"${query}"`)).toMatchObject([[{ kind: 'words' }]])
  },
)
