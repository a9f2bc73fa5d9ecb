// The result of one of the doctor's checks.

export interface Finding {
  readonly check: string
  readonly level: 'ok' | 'warning' | 'problem'
  readonly message: string
  /** What to do about it. */
  readonly hint?: string
}

export function findingsText(findings: readonly Finding[]): string {
  const lines = findings.map(({ check, level, message, hint }) => {
    const head = `${level.padEnd(8)} ${check.padEnd(13)} `
    return hint === undefined ? `${head}${message}` : `${head}${message}\n${' '.repeat(head.length)}${hint}`
  })
  return lines.join('\n')
}

/** Warnings do not fail. */
export function findingsExitCode(findings: readonly Finding[]): number {
  return Number(findings.some(({ level }) => level === 'problem'))
}

export function warning(check: string, message: string, hint: string): Finding {
  return { check, level: 'warning', message, hint }
}

export function problem(check: string, message: string, hint: string): Finding {
  return { check, level: 'problem', message, hint }
}

/** For a service that keeps its data in a folder. */
export function backupMissing(): Finding {
  return warning(
    'backup',
    'the service has data and no continuous backup',
    'Pass --backup s3://BUCKET/PREFIX or a folder. A mirror does not undo a mistake or the loss of every disk.',
  )
}
