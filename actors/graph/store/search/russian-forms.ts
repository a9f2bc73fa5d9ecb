// Derives the other forms of a Russian word in a query from its stem, because the index holds words as they were written.
import { stemmer } from '@orama/stemmers/russian'

const shortestStem = 3
/** Too many unrelated words begin with a shorter stem, so that is searched only with the endings below. */
const shortestPrefix = 7

const nounEndings = ['', ...'а я у ю е и ы о ь й ом ем ой ей ью ов ев ам ям ах ях ами ями'.split(' ')]
const adjectiveEndings = 'ый ий ая яя ое ее ые ие ого его ому ему ым им ую юю ых их ыми ими'.split(' ')
const verbEndings = 'ть л ла ло ли ить ил ила ило или ит ишь ите ят ат ет ешь ете ут ют'.split(' ')

/** Takes a token in lower case. A form that ends with `*` is a prefix. */
export function russianForms(word: string): string[] {
  if (word.length < shortestStem || !/^[а-я]+$/.test(word)) return []
  const stem = word.slice(0, Math.max(shortestStem, stemmer(word).length))
  if (stem.length >= shortestPrefix) return [`${stem}*`]
  // The stemmer cuts too much from nouns such as канал and линия.
  const nounStem = word.length > shortestStem ? word.replace(/[аяуюеиыоьй]$/, '') : word
  const forms = [...nounEndings, ...adjectiveEndings, ...verbEndings].map((ending) => stem + ending)
  if (/с[яь]$/.test(word)) forms.push(...forms.map((form) => form + (/[аеиоую]$/.test(form) ? 'сь' : 'ся')))
  return [...new Set([...forms, ...nounEndings.map((ending) => nounStem + ending)])]
}
