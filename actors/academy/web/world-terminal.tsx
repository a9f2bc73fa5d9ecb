// An avatar's terminal: typed commands, and its feed of chat, console output and errors.
import { useEffect, useRef, useState } from 'react'
import { Terminal, call, plainText, t, translateMessage, useStream } from 'troupe/inspector'
import { translateRow } from './world-text.ts'
import type { ReactNode } from 'react'
import type { FeedLine } from '../service/feed.ts'

const colours: Record<FeedLine['kind'], number> = { world: 36, script: 32, log: 33, error: 31 }

const translate = (row: string): string => translateRow(row, { text: t, message: translateMessage })

function throwTranslated({ message, hint }: Error & { hint?: string }): never {
  throw Object.assign(new Error(translateMessage(message)), { hint: hint && translateMessage(hint) })
}

/** Breaks a row at spaces. The terminal itself would break it inside words. */
function wrap(row: string, columns: number): string {
  return plainText(row).replaceAll(new RegExp(`(?=.{${columns + 1}})(.{1,${columns}}) `, 'gu'), '$1\n')
}

export function WorldTerminal({ name }: { name: string }): ReactNode {
  const [screen, setScreen] = useState<{ write(text: string): void }>()
  const { records } = useStream<FeedLine>('avatar watch', { name })
  // The stream starts from the beginning after a reconnection.
  const shownCursor = useRef(0)
  useEffect(() => {
    if (screen === undefined) return
    for (const { cursor, kind, text } of records.filter((line) => line.cursor > shownCursor.current)) {
      screen.write(
        `\u001B[${colours[kind]}m${plainText(kind === 'log' ? text : kind === 'error' ? translateMessage(text) : translate(text))}\u001B[0m`,
      )
      shownCursor.current = cursor
    }
  }, [records, screen])
  return (
    <Terminal
      label={t('World terminal')}
      prompt="> "
      greeting={t('Type "look" to look around, or "help". Tab completes.')}
      height={400}
      onReady={setScreen}
      complete={(line) => call('avatar complete', { name, line })}
      onLine={async (line, { write, columns }) => {
        const { text } = await call<{ text: string }>('avatar do', { name, line }).catch(throwTranslated)
        write(
          text
            .split('\n')
            .map((row) => wrap(translate(row), columns))
            .join('\n'),
        )
      }}
    />
  )
}
