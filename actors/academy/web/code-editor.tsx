// The editor for avatars' code, with the API's names and a mark on the line of an error.
import { Editor, t, translateMessage } from 'troupe/inspector'
import { scriptApi } from '../avatar/script-api.ts'
import type { ReactNode } from 'react'

const completions = () =>
  scriptApi.map(({ name, parameters, summary }) => ({
    label: name,
    detail: parameters,
    info: t(summary),
  }))

interface Props {
  readonly label: string
  readonly value: string
  readonly onChange: (code: string) => void
  readonly height: number | string
  /** A message of the sandbox. */
  readonly error: string | undefined
}

export function CodeEditor({ error = '', ...props }: Props): ReactNode {
  const [, line, message = ''] = /^avatar\.js:(\d+): (.*)/.exec(error) ?? []
  return (
    <Editor
      {...props}
      completions={completions()}
      problem={line === undefined ? undefined : { line: Number(line), message: translateMessage(message) }}
    />
  )
}

/** Names the line in words, in the page's language. */
export function plainError(error: string): string {
  return translateMessage(
    error.replace(/^avatar\.js:(\d+):/, 'Line $1:').replace(/^avatar\.js: /, 'Your code: '),
  )
}
