// Finds person names by given names, surnames, patronymics, initials and the words around them.
import { ambiguousNames, ambiguousRussianNames, latinNames, russianNames } from './given-names.ts'
import { latinSurnames } from './surnames.ts'

export type Span = readonly [start: number, end: number]

/** A person's name or, if it is marked, that of an organization or a place. */
export type ModelSpan = readonly [start: number, end: number, isOther?: true]

interface Word {
  readonly text: string
  readonly start: number
  readonly end: number
}

const word = String.raw`(?:\p{Lu}\.|(?:[OD]['’])?\p{Lu}[\p{L}\p{M}]{1,30}(?:-\p{Lu}\p{L}{1,30})?(?![\p{L}\d_]))`
const capitalized = new RegExp(String.raw`(?<![\p{L}\d_])${word}`, 'gu')
const gap = /^( (van der|van|von|de|del|da|di|bin|al))? ?$/
const cue =
  /(?<!\p{L})((mr|mrs|ms|miss|dr|prof|г-н|г-жа)\.?|my name is|(first|last|full|middle|given|family|sur)[ _]?name"?:|зовут|господина?|госпож[аиеу]|(фио|имя|фамилия|отчество)"?:) "?$/iu
/** After these, a capitalized word is a name only if it has the form of one. */
const weakCue =
  /(?<!\p{L})(dear|hi|hello|thanks|regards|sincerely|attn|customer|patient|уважением|уважаем(ый|ая)|ип|тов\.|гр\.|(клиент|пациент|сотрудник|заявител|получател|секретар|директор|менеджер|курьер|водител|бухгалтер|врач|граждан)\p{L}{0,4})[,:]?\s{1,3}$/iu
const addressAfter = /^"? ?<[^\s<>@]{1,64}@/
const notPerson =
  /^(sirs?|madam|team|all|everyone|there|world|customers?|clients?|users?|colleagues|support|services?|sales|admin|info|name|number|id|developers|maintainers|project|group)$/
/** Fields whose whole value is a name, however it is written. */
const nameField =
  /(^|[ _.])((first|last|full|middle|given|family|maiden|sur|customer|client|contact|employee|patient|person|holder|cardholder)[ _]?name|фио|фамилия|отчество)$/i
/** Russian puts the noun first, and so do some English headers. */
const leadingNameField =
  /^(фио|ф\.и\.о\.?|фамилия|отчество)[ _]|^имя[ _](клиента|покупателя|сотрудника|пациента)$|^name[ _](first|last|full|(of[ _])?(customer|client|employee|patient))$/i
const title = /^(mr|mrs|ms|miss|dr|prof|господина?|госпож[аиеу])$/
const placeBefore =
  /(?<!\p{L})(san|santa|saint|st\.?|lake|fort|port|ул\.|улиц[аеы]|проспекте?|имени|городе?|г\.) $/iu
const organization =
  /^(inc|ltd|llc|corp|company|street|avenue|road|university|college|school|hospital|airport|station|county|river|island|foundation|museum|center|centre)$/
const notSurname = /^(the|and|as|all|to|is|for|\w{3,6}day)$/
const patronymic = /^..+(([ое]вич|[ьмк]ич|тич)(а|у|ем|е)?|([ое]вн|ичн)(а|ы|е|у|ой))$/
const russianSurname =
  /^..+(([ое]в|[иы]н)(а|у|ым|е|ой)?|[сц]к(ий|ая|ого|ому|им|ой|ую)|ко|[ую]к|ян|дзе|швили|ых)$/

export function isNameField(label: string): boolean {
  return nameField.test(label) || leadingNameField.test(label)
}

/** @param isOther a model knows these words as an organization or a place, which outweighs the lists of Latin names */
export function findNames(text: string, isOther?: (span: Span) => boolean): Span[] {
  const spans: Span[] = []
  for (const run of capitalizedRuns(text)) {
    for (const [index, current] of run.entries()) {
      if (current.start < (spans.at(-1)?.[1] ?? 0)) continue
      const before = text.slice(Math.max(0, current.start - 20), current.start)
      if (placeBefore.test(before)) continue
      const following = run.slice(index, index + 4)
      const words = following.map((each) => each.text)
      const end = following.at(-1)?.end ?? 0
      const isLikely = weakCue.test(before) || (index === 0 && addressAfter.test(text.slice(end, end + 70)))
      const count = cue.test(before) ? Math.min(3, words.length) : nameLength(words, isLikely)
      const last = following[count - 1]
      if (last === undefined) continue
      const span = [current.start, last.end] as const
      const isListed = !isLikely && !cue.test(before) && /^[a-z]/.test(current.text)
      if (!isListed || isOther?.(span) !== true) spans.push(span)
    }
  }
  return spans
}

/** Lower case, without accents on Latin letters. */
function fold(text: string): string {
  const lower = text.toLowerCase().normalize('NFD')
  return lower
    .replaceAll(/(?<=[a-zе])\p{M}+/gu, '')
    .normalize()
    .replaceAll('ø', 'o')
    .replaceAll('ł', 'l')
}

function capitalizedRuns(text: string): Word[][] {
  const runs: Word[][] = []
  for (const { 0: found, index: start } of text.matchAll(capitalized)) {
    const current = {
      text: fold(found),
      start,
      end: start + found.length,
    }
    if (title.test(current.text)) continue
    const previous = runs.at(-1)?.at(-1)
    if (previous !== undefined && gap.test(text.slice(previous.end, start))) runs.at(-1)?.push(current)
    else runs.push([current])
  }
  return runs
}

/**
 * How many of these words form a name that starts with the first.
 * @param isLikely the text around them suggests a name
 */
function nameLength(words: readonly string[], isLikely: boolean): number {
  const [first = ''] = words
  if (/[а-я]/.test(first)) {
    const roles = words.map(russianRole).join('')
    const found = /^([sw][ga]p|s[gaw]p|[gaw]p[sw]?|s[ga]|[sw]ii|si|i+[sw]|g[swg]?|as)/.exec(roles)
    return (found ?? (isLikely ? /^(s|a|ws)/.exec(roles) : null))?.[0].length ?? 0
  }
  const isKnown = latinNames.has(first.split('-')[0] ?? '')
  if (words.some((each) => organization.test(each))) return 0
  const stop = words.findIndex((each) => notSurname.test(each))
  const length = Math.min(3, stop < 0 ? words.length : stop)
  const isAmbiguous = ambiguousNames.has(first)
  if (isKnown || (length > 1 && isAmbiguous)) return length
  if (isLikely && (length > 1 || isAmbiguous) && !words.some((each) => notPerson.test(each))) return length
  // Only initials count before a surname: another word may just start the sentence.
  const surname = words.findIndex((each) => !each.endsWith('.'))
  return latinSurnames.has(words[surname]?.split('-')[0] ?? '') ? Math.max(length, surname + 1) : 0
}

/** Initial, given name, ambiguous given name, patronymic, surname or other word. */
function russianRole(text: string): 'i' | 'g' | 'a' | 'p' | 's' | 'w' {
  if (text.endsWith('.')) return 'i'
  if (russianNames.has(text)) return 'g'
  if (ambiguousRussianNames.has(text)) return 'a'
  if (patronymic.test(text)) return 'p'
  return russianSurname.test(text) ? 's' : 'w'
}
