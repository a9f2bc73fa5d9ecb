// Finds beginners' mistakes that are valid JavaScript, so that they give a wrong result and no error.
import { lineAt, maskText } from './source-scan.ts'

/** The patterns are matched against code without its comments and the contents of its strings. */
const mistakes: readonly (readonly [RegExp, string])[] = [
  [/\b(if|while)\s*\(\s*\w+\s*=>/, '=> makes a function. Write >= to compare.'],
  [/\bif\s*\([^()]*\)\s*;/, 'The ; after if (…) ends the if. Leave it out.'],
  [/[^<]<=?\s*\w+\s*<[^<]/, 'Comparisons cannot be chained. Join two with &&, as in 0 < n && n < 9.'],
  [/\?\?\s*0\s*\+/, '+ is calculated before ??. Add brackets, as in (value ?? 0) + 1.'],
  [/\bconsole\.log\s*=[^=]/, 'Call console.log with brackets and without =, as in console.log(1).'],
  [/\.(lenght|lengt|legnth|lenth|Length)\b/, 'Did you mean length?'],
]

export function findCommonMistake(source: string): string | undefined {
  const masked = maskText(source)
  for (const [pattern, advice] of mistakes) {
    const index = masked.search(pattern)
    if (index >= 0) return `Line ${lineAt(source, index)}: ${advice}`
  }
  if (source.includes('${') && !source.includes('`'))
    return '${…} works only between backticks, not between quotes.'
  if (/\btell\(\s*['"]from['"]/.test(source)) return 'from is a variable, so write it without quotes.'
  return undefined
}
