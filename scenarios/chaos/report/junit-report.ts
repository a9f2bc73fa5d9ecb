// Renders JUnit XML with one test case per guarantee.
import { escapeMarkup } from './escape-markup.ts'
import type { ChaosReport } from './chaos-report.ts'

export function junitReport({ plan, seed, replay, judgements, lastedMs }: ChaosReport): string {
  const cases = judgements.map(({ guarantee, checker, title, verdict }) => {
    const reason = escapeMarkup(verdict.reason)
    const inside = {
      true: '',
      false: `<failure message="${reason}"/>`,
      unknown: `<skipped message="${reason}"/>`,
    }
    const name = escapeMarkup(`${guarantee} ${checker}: ${title}`)
    return `    <testcase classname="chaos.${escapeMarkup(plan.name)}" name="${name}">${inside[`${verdict.holds}`]}</testcase>`
  })
  const count = (holds: boolean | 'unknown'): number =>
    judgements.filter(({ verdict }) => verdict.holds === holds).length
  const counts = `tests="${judgements.length}" failures="${count(false)}" skipped="${count('unknown')}"`
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="chaos ${escapeMarkup(plan.name)} ${escapeMarkup(seed)}" ${counts} time="${(lastedMs / 1_000).toFixed(1)}">`,
    `    <properties><property name="replay" value="${escapeMarkup(replay)}"/></properties>`,
    ...cases,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n')
}
