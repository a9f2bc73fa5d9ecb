// Shows what a revision changes in a definition: the lines, and in them the words.
import { diffWordsWithSpace } from 'diff'
import type { ReactNode } from 'react'

/** Beyond this many added and removed words, lines count as rewritten, and no word is marked. */
const changedWordsMost = 200

/** @param text every line, after `+`, `-` or a space */
export function Difference({ text }: { text: string }): ReactNode {
  const parts = text.split(/^((?:- .*\n)+(?:\+ .*(?:\n|$))+)/m)
  return (
    <pre className="agent-difference">
      {parts.map((part, index) =>
        index % 2 === 1 ? <Replacement key={index} text={part} /> : <Lines key={index} text={part} />,
      )}
    </pre>
  )
}

function Lines({ text }: { text: string }): ReactNode {
  return (text.match(/.+/g) ?? []).map((line, index) => {
    const Tag = line.startsWith('+') ? 'ins' : line.startsWith('-') ? 'del' : 'span'
    return <Tag key={index}>{line}</Tag>
  })
}

/** Removed lines, and the added lines that follow them. */
function Replacement({ text }: { text: string }): ReactNode {
  const linesAfter = (sign: string): string =>
    text
      .split('\n')
      .flatMap((line) => (line.startsWith(sign) ? line.slice(2) : []))
      .join('\n')
  const changes = diffWordsWithSpace(linesAfter('-'), linesAfter('+'), { maxEditLength: changedWordsMost })
  if (changes === undefined) return <Lines text={text} />
  const side = (sign: string, hidden: 'added' | 'removed'): ReactNode => [
    `${sign} `,
    ...changes
      .filter((change) => !change[hidden])
      .map(({ value, added, removed }, index) => {
        const words = value.replaceAll('\n', `\n${sign} `)
        return added || removed ? <mark key={index}>{words}</mark> : words
      }),
  ]
  return (
    <>
      <del>{side('-', 'added')}</del>
      <ins>{side('+', 'removed')}</ins>
    </>
  )
}
