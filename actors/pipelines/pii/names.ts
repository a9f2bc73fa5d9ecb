// Finds person names by given names, patronymics, initials and the words before them.
import { ambiguousNames, ambiguousRussianNames, latinNames, russianNames } from './given-names.ts'

export type Span = readonly [start: number, end: number]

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
const title = /^(mr|mrs|ms|miss|dr|prof|господина?|госпож[аиеу])$/
const placeBefore =
  /(?<!\p{L})(san|santa|saint|st\.?|lake|fort|port|ул\.|улиц[аеы]|проспекте?|имени|городе?|г\.) $/iu
const organization =
  /^(inc|ltd|llc|corp|company|street|avenue|road|university|college|school|hospital|airport|station|county|river|island|foundation|museum|center|centre)$/
const notSurname = /^(the|and|as|all|to|is|for|\w{3,6}day)$/
const patronymic = /^..+(([ое]вич|ьич)(а|у|ем|е)?|([ое]вн|ичн)(а|ы|е|у|ой))$/
const russianSurname =
  /^..+(([ое]в|[иы]н)(а|у|ым|е|ой)?|[сц]к(ий|ая|ого|ому|им|ой|ую)|ко|[ую]к|ян|дзе|швили|ых)$/

export function findNames(text: string): Span[] {
  const spans: Span[] = []
  for (const run of capitalizedRuns(text)) {
    for (const [index, current] of run.entries()) {
      if (current.start < (spans.at(-1)?.[1] ?? 0)) continue
      const before = text.slice(Math.max(0, current.start - 20), current.start)
      if (placeBefore.test(before)) continue
      const following = run.slice(index, index + 4)
      const count = cue.test(before)
        ? Math.min(3, following.length)
        : nameLength(following.map((each) => each.text))
      const last = following[count - 1]
      if (last !== undefined) spans.push([current.start, last.end])
    }
  }
  return spans
}

function capitalizedRuns(text: string): Word[][] {
  const runs: Word[][] = []
  for (const { 0: found, index: start } of text.matchAll(capitalized)) {
    const current = {
      text: found.normalize().toLowerCase().replaceAll('ё', 'е'),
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

/** How many of these words form a name that starts with the first. */
function nameLength(words: readonly string[]): number {
  const [first = ''] = words
  if (/[а-я]/.test(first)) {
    const roles = words.map(russianRole).join('')
    return (
      /^([sw][ga]p|s[gaw]p|[gaw]p[sw]?|s[ga]|[sw]ii|si|ii[sw]|is|g[swg]?|as)/.exec(roles)?.[0].length ?? 0
    )
  }
  const isKnown = latinNames.has(first.split('-')[0] ?? '')
  if ((!isKnown && !ambiguousNames.has(first)) || words.some((each) => organization.test(each))) return 0
  const stop = words.findIndex((each) => notSurname.test(each))
  const length = Math.min(3, stop < 0 ? words.length : stop)
  return isKnown || length > 1 ? length : 0
}

/** Initial, given name, ambiguous given name, patronymic, surname or other word. */
function russianRole(text: string): 'i' | 'g' | 'a' | 'p' | 's' | 'w' {
  if (text.endsWith('.')) return 'i'
  if (russianNames.has(text)) return 'g'
  if (ambiguousRussianNames.has(text)) return 'a'
  if (patronymic.test(text)) return 'p'
  return russianSurname.test(text) ? 's' : 'w'
}
