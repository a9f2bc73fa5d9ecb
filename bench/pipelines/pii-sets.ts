// Reads the public labelled sets on which the detection of personal data is measured.
import { globSync, readFileSync } from 'node:fs'
import { publicData } from '../../test/support/public-data.ts'

export interface Label {
  readonly type: string
  readonly start: number
  readonly end: number
}

export interface Sample {
  readonly text: string
  readonly labels: readonly Label[]
}

const presidioTypes: Readonly<Record<string, string>> = {
  PERSON: 'name',
  EMAIL_ADDRESS: 'email',
  PHONE_NUMBER: 'phone',
  CREDIT_CARD: 'card',
  IBAN_CODE: 'iban',
  US_SSN: 'ssn',
  IP_ADDRESS: 'ip',
}

/** The use of a model is tuned on the sentences of the even templates. Those of the odd ones are held out. */
export function presidioSet(): (Sample & { readonly isHeldOut: boolean })[] | undefined {
  const file = publicData('presidio/synth_dataset_v2.json')
  if (file === undefined) return undefined
  type Entry = {
    full_text: string
    template_id: number
    spans: { entity_type: string; start_position: number; end_position: number }[]
  }
  return (JSON.parse(readFileSync(file, 'utf8')) as Entry[]).map(
    ({ full_text: text, spans, template_id: template }) => ({
      text,
      isHeldOut: template % 2 === 1,
      labels: spans.map((span) => ({
        type: presidioTypes[span.entity_type] ?? 'other',
        start: span.start_position,
        end: span.end_position,
      })),
    }),
  )
}

/** A person is labelled by the spans of its names, without titles. */
export function factRuEvalSet(): Sample[] | undefined {
  const folder = publicData('factrueval')
  if (folder === undefined) return undefined
  return globSync(`${folder}/book_*.txt`).map((file) => {
    const lines = (extension: string): string[][] =>
      readFileSync(file.replace(/txt$/, extension), 'utf8')
        .split('\n')
        .map((line) => line.replace(/\s*#.*/s, '').split(' '))
    const spans = lines('spans')
    const labels = lines('objects').flatMap(([, type, ...ids]) => {
      const parts = spans.filter(([id = '', kind = '']) => ids.includes(id) && /name|patronymic/.test(kind))
      if (type !== 'Person' || parts.length === 0) return []
      const start = Math.min(...parts.map((part) => Number(part[2])))
      return { type: 'name', start, end: Math.max(...parts.map((part) => Number(part[2]) + Number(part[3]))) }
    })
    return { text: readFileSync(file, 'utf8').replaceAll('\r\n', '\n'), labels }
  })
}
