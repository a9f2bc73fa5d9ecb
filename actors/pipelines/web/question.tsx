// A reader's question about a file, with a button for each answer. An encoding is chosen by looking at the first rows.
import { useState } from 'react'
import { Button, Loaded, Row, Stack } from 'troupe/inspector'
import { answered, answersOf } from '../data/question.ts'
import { useCommand } from './commands.ts'
import { RowsTable } from './rows-table.tsx'
import type { ReactNode } from 'react'
import type { Answer } from '../data/question.ts'
import type { Endpoint } from '../definition/pipeline.ts'
import type { Preview } from '../execution/inspect.ts'

interface QuestionProps {
  readonly project: string
  readonly source: Endpoint
  readonly fault: unknown
  /** Gets what to add to the source. */
  readonly onAnswer: (options: Answer['options']) => unknown
}

export function Question({ project, source, fault, onAnswer }: QuestionProps): ReactNode {
  const [tried, setTried] = useState<Answer>()
  const answers = answersOf(fault)
  const asksEncoding = answers.some(({ options }) => 'encoding' in options || 'encodings' in options)
  const preview = useCommand<Preview>(
    'connector preview',
    asksEncoding && tried
      ? { project, source: sampleOf({ ...source, ...tried.options }, fault), limit: 5 }
      : null,
  )
  if (answers.length === 0) return null
  return (
    <Stack>
      {asksEncoding && <p>Which encoding does this file have? Choose one to see its first rows.</p>}
      <Row>
        {answers.map((answer) => (
          <Button
            key={answer.label}
            onClick={() => (asksEncoding ? setTried(answer) : onAnswer(answer.options))}
          >
            {answer.label}
          </Button>
        ))}
      </Row>
      {asksEncoding && tried && (
        <>
          <Loaded query={preview}>
            {(rows) => <RowsTable label={`First rows as ${tried.label}`} preview={rows} />}
          </Loaded>
          <Row>
            <Button primary onClick={() => onAnswer(answered(source, tried))}>
              Use {tried.label}
            </Button>
          </Row>
        </>
      )}
    </Stack>
  )
}

/** Reads only the file in question, and as text, so that no other question comes up. */
function sampleOf(source: Endpoint, fault: unknown): Endpoint {
  const { file } = (fault as { details?: { file?: string } }).details ?? {}
  const path = typeof source['path'] === 'string' ? source['path'] : ''
  return {
    ...source,
    ...(file !== undefined && { path: path.replace(/[^/]*$/, () => file) }),
    ...(/\.(csv|tsv|txt)(\.gz)?$/i.test(path) && { footerRows: 0 }),
    types: { '*': 'VARCHAR' },
  }
}
