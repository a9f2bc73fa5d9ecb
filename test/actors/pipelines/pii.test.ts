// Detection and redaction of personal data. All values are documentation examples or made up.
import fc from 'fast-check'
import { detectPii, redactPii, redactPiiValue } from 'troupe/pipelines'
import { expect, test } from 'vitest'

test.each([
  ["to 'a.b+c@mail.example.com', почта@пример.рф.", "to '[EMAIL]', [EMAIL]."],
  ['4111 1111 1111 1111 123 or 3782-822463-10005', '[CARD] 123 or [CARD]'],
  ['in 2024 4111 1111 1111 1111', 'in 2024 [CARD]'],
  ['４１１１１１１１１１１１１１１１', '[CARD]'],
  [
    'DE89 3704 0044 0532 0130 00, BE68 5390 0754 7034 from GB82WEST12345698765432',
    '[IBAN], [IBAN] from [IBAN]',
  ],
  ['ИНН 7707083893, 500100732259; 112-233-445 95', 'ИНН [INN], [INN]; [SNILS]'],
  [
    '+44 20 7946 0958, (202) 555-0143, 8 (912) 345-67-89, tel. 5550143',
    '[PHONE], [PHONE], [PHONE], tel. [PHONE]',
  ],
  ['(202-555-0143) or 202-555-0144 202-555-0145', '([PHONE]) or [PHONE] [PHONE]'],
  ['{"text":"a\\njo@example.com\\nJane Doe"}', '{"text":"a\\n[EMAIL]\\n[NAME]"}'],
  ["Ask John Q. O'Neil or Dr. Okafor.", 'Ask [NAME] or Dr. [NAME].'],
  ['Передайте Ивану Петрову, Сидоровой Анне Сергеевне и Кузнецову А.Б.', 'Передайте [NAME], [NAME] и [NAME]'],
  [
    '202-555-0143x204, 001-202-555-0144, (0115) 496 0233, 07700900123, 8 (3452) 00-00-01, 900 000-00-01',
    '[PHONE], [PHONE], [PHONE], [PHONE], [PHONE], [PHONE]',
  ],
  ['Стихи читали Б. Пастернак и Джон Осборн', 'Стихи читали [NAME] и [NAME]'],
  [
    '078-05-1120, SSN 078051120, not 078051120 or 000-12-3456',
    '[SSN], SSN [SSN], not 078051120 or 000-12-3456',
  ],
  ['from 192.0.2.1:80, [2001:db8::8a2e:370:7334] and ::ffff:192.0.2.1.', 'from [IP]:80, [[IP]] and [IP].'],
  [
    'Passport no. C01X00T47, паспорт серия 45 08 № 123456, order C01X00T47',
    'Passport no. [PASSPORT], паспорт серия [PASSPORT], order C01X00T47',
  ],
  ['страховой номер 11223344595', 'страховой номер [SNILS]'],
  ['François Tremblay asked K. Nguyen. Ask Patel.', '[NAME] asked [NAME]. Ask [NAME].'],
  ['Dear Oluwaseun Adeyemi, cc Thandiwe Dlamini <t@example.com>', 'Dear [NAME], cc [NAME] <[EMAIL]>'],
  ['Курьер Ковалёв опоздал. С уважением, Вера', 'Курьер [NAME] опоздал. С уважением, [NAME]'],
])('redacts %s', (text, expected) => {
  expect(redactPii(text)).toBe(expected)
})

test.each([
  '4111 1111 1111 1112 and DE89 3704 0044 0532 0130 01',
  'ИНН 7707083894, СНИЛС 112-233-445 96',
  'At 2024-01-31 10:15:00 +0300, version 1.2.3.4 of a[1::2] paid 1 234 567.89 for order 1700000000 and logo@2x.png',
  'Will You Help? Людей мало. Mark the Bill as paid in New York. Вера в успех. Нижний Новгород',
  'Dear Support Team, Customer Service sent 0012345678901 at 1920x1080. Клиент Сбербанка, 8 250 000 000 руб.',
])('leaves %s', (text) => {
  expect(detectPii(text)).toEqual([])
})

test('treats the whole value of a name field as a name', () => {
  expect(redactPiiValue({ customerName: 'xiu ying', last_name: 'ng', product_name: 'Desk Lamp' })).toEqual({
    customerName: '[NAME]',
    last_name: '[NAME]',
    product_name: 'Desk Lamp',
  })
})

test('leaves no address in any key or value, and loses no value', () => {
  const text = fc.constantFrom(
    'jo@example.com',
    'to al@example.com',
    '[EMAIL]',
    '[EMAIL]_2',
    '__proto__',
    'id',
    '',
  )
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof({ maxDepth: 3 }, text, fc.array(tie('value')), fc.dictionary(text, tie('value'))),
  }))
  const leaves = (item: any): number =>
    typeof item === 'string' ? 1 : Object.values(item).reduce((sum: number, each) => sum + leaves(each), 0)
  fc.assert(
    fc.property(value, fc.constantFrom('mask' as const, 'drop' as const), (given, action) => {
      const redacted = redactPiiValue(given, { action })
      expect(JSON.stringify(redacted)).not.toContain('@')
      expect(leaves(redacted)).toBe(leaves(given))
    }),
    { seed: 1 },
  )
  expect(redactPiiValue({ at: new Date(0), card: 4111111111111111n })).toEqual({
    at: new Date(0),
    card: '[CARD]',
  })
})

test('hashes equal values equally, and only with a key', () => {
  const hash = (text: string, key?: string) => redactPii(text, { action: 'hash', key })
  expect(hash('4111 1111 1111 1111', 'k')).toBe(hash('4111111111111111', 'k'))
  expect(hash('a@example.com', 'k')).not.toBe(hash('a@example.com', 'other'))
  expect(() => hash('a@example.com')).toThrow('without a key')
})

test('finds an address in any surrounding text', () => {
  const text = fc.string({ unit: fc.constantFrom(...'aZЯ09+-.@(\\n １𝒜🙂') })
  fc.assert(
    fc.property(
      text,
      text,
      (before, after) => !redactPii(`${before} jo@example.com ${after}`).includes('jo@example'),
    ),
    { seed: 1 },
  )
})

test("joins a model's names with those of the lists, and leaves other types to their patterns", () => {
  const text = 'Jane Doe Xyzzy wrote to Qwrt q@example.com'
  const modelNames = new Map([
    [
      text,
      [
        [5, 14],
        [24, 30],
      ] as [number, number][],
    ],
  ])
  expect(redactPii(text, { modelNames, label: 'note' })).toBe('[NAME] wrote to [NAME][EMAIL]')
})

test('lets a model overrule a listed name, but not a title or a Russian name', () => {
  const redact = (text: string) =>
    redactPii(text, { modelNames: new Map([[text, [[0, text.length, true]]]]) })
  expect(['Smith Logistics', 'Mr Smith', 'Иван Петров'].map(redact)).toEqual([
    'Smith Logistics',
    'Mr [NAME]',
    '[NAME]',
  ])
})
