// A command gets the values that its caller wrote, or the call is refused.
import { expect, test } from 'vitest'
import { Fault, defineCliCommand, param } from 'troupe'
import { fromText, validateInput } from '../../../node/commands/framework/validate-input.ts'
import { readArguments } from '../../../node/console/parser/arguments.ts'
import { tokensFrom } from '../../../node/console/parser/tokens.ts'
import { parseObject } from '../../../node/server/http/json.ts'

const parameters = {
  n: param.option(param.number('n')),
  j: param.optionOr(param.json('j'), { list: [] }),
  text: param.option(param.text('text')),
  file: param.option(param.content('file')),
  dryRun: param.flag('dry run'),
}
const command = defineCliCommand({ name: 'try', summary: 'Try.', parameters, run: () => undefined })
const fromLine = async (...words: string[]) => (await readArguments(command, tokensFrom(words))).values

const readers: Record<string, (number: string) => Promise<unknown>> = {
  option: async (number) => (await fromLine('--n', number))['n'],
  JSON: async (number) => ((await fromLine('--j', `{"a":${number}}`))['j'] as any).a,
  JSON5: async (number) => ((await fromLine('--j', `{/* it's */ a:${number},}`))['j'] as any).a,
  query: async (number) => (await validateInput(command, { n: fromText(parameters.n, number) }))['n'],
  'JSON in a query': async (number) => (fromText(parameters.j, `[${number}]`) as unknown[])[0],
  body: async (number) => parseObject(`{"a\\"":"\\\\","a":${number}}`)['a'],
}

test.each(Object.entries(readers))('%s keeps a number or refuses it', async (_, read) => {
  for (const kept of ['9007199254740992', '-1234567890123456800', '1e300', '0.12345678901234567890'])
    expect(await read(kept)).toBe(Number(kept))
  for (const rounded of ['9007199254740993', '-1234567890123456789', '1e999'])
    await expect(read(rounded)).rejects.toBeInstanceOf(Fault)
})

test('digits in strings, keys and comments are no numbers', async () => {
  const id = '1234567890123456789'
  expect(await fromLine('--j', `{a${id}: '${id}', b: "\\"${id}"} // ${id}`)).toEqual({
    j: { [`a${id}`]: id, b: `"${id}` },
  })
})

test('an option takes another option as its value only after "="', async () => {
  await expect(fromLine('--text', '--dry-run')).rejects.toThrow('--text has no value')
  expect(await fromLine('--text=--dry-run')).toEqual({ text: '--dry-run' })
  expect(await fromLine('--text', '--other')).toEqual({ text: '--other' })
})

test('callers do not share a default', async () => {
  ;((await validateInput(command, {}))['j'] as any).list.push(1)
  expect((await validateInput(command, {}))['j']).toEqual({ list: [] })
})

test.each([{ base64: 'QQ==QQ==' }, { text: 'a', base64: 'QQ==' }])('refuses the file %j', async (file) => {
  await expect(validateInput(command, { file })).rejects.toMatchObject({ code: 'argument-invalid' })
})

test('a wrong key gets the right key as a suggestion', async () => {
  await expect(validateInput(command, { 'dry-run': true })).rejects.toMatchObject({
    hint: expect.stringContaining('Did you mean dryRun?'),
  })
})

test("a command's failure names the causes behind an error", () => {
  const refused = Object.assign(new AggregateError([], ''), { code: 'ECONNREFUSED' })
  const error = new Error('no rates', { cause: new TypeError('fetch failed', { cause: refused }) })
  expect(Fault.wrap(error, 'command-failed', 'Cannot').message).toBe(
    'Cannot: it threw Error: no rates: fetch failed: ECONNREFUSED',
  )
})
