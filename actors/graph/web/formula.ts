// Renders a formula as MathML, which needs no fonts or style sheet.
// Chromium ignores the attributes `mathvariant` and `columnalign` that KaTeX writes, so they are applied here.
import katex from 'katex'
import { styledLetters } from '../maths.ts'

export function renderFormula(text: string, element: HTMLElement, displayMode: boolean): void {
  katex.render(text, element, { output: 'mathml', displayMode, throwOnError: false, strict: false })
  for (const token of element.querySelectorAll(':is(mi, mn, mtext)[mathvariant]'))
    if (token.childElementCount === 0)
      token.textContent = styledLetters(token.textContent, token.getAttribute('mathvariant') ?? '')
  for (const table of element.querySelectorAll('mtable[columnalign]')) {
    const sides = table.getAttribute('columnalign')?.split(' ') ?? []
    for (const row of table.children) {
      // KaTeX adds cells with a class for spacing and for the equation's number.
      const cells = row.querySelectorAll<MathMLElement>(':scope > mtd:not([class])')
      cells.forEach(({ style }, column) =>
        style.setProperty('text-align', `-webkit-${sides[column] ?? sides.at(-1)}`),
      )
    }
  }
}
