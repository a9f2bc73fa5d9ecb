// Compares an example's expected output with its actual output.

/** An expected-output comment: `console.log(1) // → 1`. */
const outputComment = /\/\/ →(?: (.*))?$/

export function expectedLines(code: readonly string[]): string[] {
  return code.flatMap((line) => {
    const found = outputComment.exec(line)
    return found === null ? [] : [found[1] ?? '']
  })
}

export function linesOf(output: string): string[] {
  const lines = output.split('\n').map((line) => line.trimEnd())
  while (lines.at(-1) === '') lines.pop()
  return lines
}

/** The first expected line that does not come, in order, among the printed ones; undefined if all do. */
export function missingLine(expected: readonly string[], printed: readonly string[]): string | undefined {
  let from = 0
  for (const line of expected) {
    if (line.trim() === '…') continue
    const at = printed.findIndex((one, index) => index >= from && isLike(line, one))
    if (at < 0) return line
    from = at + 1
  }
  return undefined
}

/** Whether the printed lines are the expected ones; a line that is only `…` stands for any number of them. */
export function isTranscript(expected: readonly string[], printed: readonly string[]): boolean {
  const [line, ...rest] = expected
  if (line === undefined) return printed.length === 0
  if (line.trim() === '…')
    return printed.some((_, at) => isTranscript(rest, printed.slice(at))) || rest.length === 0
  return printed[0] !== undefined && isLike(line, printed[0]) && isTranscript(rest, printed.slice(1))
}

/** Whether a line is as expected; `…` in it stands for any text. */
function isLike(expected: string, printed: string): boolean {
  const parts = expected
    .trimEnd()
    .split('…')
    .map((part) => RegExp.escape(part))
  return new RegExp(`^${parts.join('.*')}$`).test(printed)
}
