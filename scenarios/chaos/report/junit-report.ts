// Renders JUnit XML with one test case per guarantee.
import { markupText } from './markup-text.ts'
import type { ChaosReport } from './chaos-report.ts'

export function junitReport({ plan, seed, replay, judgements, lastedMs }: ChaosReport): string {
  const cases = judgements.map(({ guarantee, checker, title, verdict }) => {
    const reason = markupText(verdict.reason)
    const inside = {
      true: '',
      false: `<failure message="${reason}"/>`,
      unknown: `<skipped message="${reason}"/>`,
    }
    const name = markupText(`${guarantee} ${checker}: ${title}`)
    return `    <testcase classname="chaos.${markupText(plan.name)}" name="${name}">${inside[`${verdict.holds}`]}</testcase>`
  })
  const count = (holds: boolean | 'unknown'): number =>
    judgements.filter(({ verdict }) => verdict.holds === holds).length
  const counts = `tests="${judgements.length}" failures="${count(false)}" skipped="${count('unknown')}"`
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="chaos ${markupText(plan.name)} ${markupText(seed)}" ${counts} time="${(lastedMs / 1_000).toFixed(1)}">`,
    `    <properties><property name="replay" value="${markupText(replay)}"/></properties>`,
    ...cases,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n')
}
