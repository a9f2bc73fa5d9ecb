// The values that a Python transform returns.
import { expect, test } from 'vitest'
import { transform } from './fixtures.ts'

test.skipIf(!process.allowedNodeEnvironmentFlags.has('--allow-net'))(
  'rejects the Python values that have no text of their own, and keeps the others',
  async () => {
    const refused = [
      ['b"ab"', '"v" is of type bytes'],
      ['[bytearray(1)]', '"v" is of type bytearray'],
      ['{1, 2}', '"v" is of type set'],
      ['{"a": object()}', '"a" is of type object'],
      ['{}.keys()', '"v" is of type dict_keys'],
      ['"".strip', '"v" is of type builtin_function_or_method'],
      ['ValueError("x")', '"v" is of type ValueError'],
      ['{b"a": 1}', 'a key of "v" is of type bytes'],
      ['{1: 2, "1": 3}', '"v" has two keys that are both written as "1"'],
    ]
    const python = `
import datetime, uuid
def transform(row):
    values = [${refused.map(([code]) => code).join(', ')}]
    if row['n'] < len(values):
        return {'v': values[row['n']]}
    day = datetime.date(2025, 1, 2)
    return {'day': day, 'id': uuid.UUID(int=0), 'v': {1: map(str, [1]), day: (True, None)}}`
    const rows = Array.from({ length: refused.length + 1 }, (_, n) => ({ n }))
    const result = await transform({ python, rejectedMax: refused.length }, rows)
    expect(result.rejected.map(({ reason }) => reason)).toEqual(
      refused.map(([, cause]) => expect.stringContaining(cause)),
    )
    expect(result.rows).toEqual([
      {
        day: '2025-01-02',
        id: '00000000-0000-0000-0000-000000000000',
        v: { 1: ['1'], '2025-01-02': [true, null] },
      },
    ])
  },
)
