// Search results, or the most recent notes.
import { useState } from 'react'
import { Button, Card, Field, Row, Table, mapResult, useUrlState } from 'troupe/inspector'
import { ConflictList } from './conflicts.tsx'
import { NewNote } from './new-note.tsx'
import { NoteLink, Tags, useLive } from './parts.tsx'
import { TodayButton } from './tree.tsx'
import type { ReactNode } from 'react'
import type { Drafts } from './draft.ts'

interface Result {
  readonly id: string
  readonly title: string
  readonly snippet?: string
  readonly tags?: readonly string[]
}

const limit = 50

export function Search({ drafts }: { drafts: Drafts }): ReactNode {
  const [words, setWords] = useUrlState('q')
  const [isCreating, setCreating] = useState(false)
  return (
    <>
      <ConflictList />
      <Field
        label="Search notes"
        type="search"
        placeholder='Words, "a phrase", -word, OR, tag:name, path:folder'
        value={words}
        onChange={setWords}
      />
      <Card
        flush
        title={words === '' ? 'Recently changed' : 'Results'}
        actions={
          <Row>
            <TodayButton />
            <Button primary requires="graph-editor" onClick={() => setCreating(true)}>
              New note
            </Button>
          </Row>
        }
      >
        <Results key={words} words={words.trim()} />
      </Card>
      {isCreating && <NewNote drafts={drafts} onClose={() => setCreating(false)} />}
    </>
  )
}

function Results({ words }: { words: string }): ReactNode {
  const [offset, setOffset] = useState(0)
  const tag = /^#(\S+)$/.exec(words)?.[1]
  const isSearch = words !== '' && tag === undefined
  const query = useLive<Result[]>(isSearch ? 'graph search' : 'graph list', {
    ...(isSearch ? { words, prefix: true, wordForms: true } : { tag }),
    // One more row shows whether there is a next page.
    limit: limit + 1,
    offset,
  })
  return (
    <>
      <Table
        label="Notes"
        rows={mapResult(query, (rows) => rows.slice(0, limit))}
        rowKey={({ id }) => id}
        empty={
          words === '' ? 'No notes. Create one, or run: troupe graph folder add FOLDER' : 'No notes match'
        }
        columns={[
          { title: 'Title', cell: ({ id, title }) => <NoteLink id={id}>{title || id}</NoteLink> },
          {
            title: isSearch ? 'Excerpt' : 'Tags',
            cell: ({ snippet, tags = [] }) => snippet ?? <Tags tags={tags} />,
          },
          { title: 'ID', cell: ({ id }) => <span className="muted">{id}</span> },
        ]}
      />
      <Row>
        {offset > 0 && <Button onClick={() => setOffset(offset - limit)}>Previous</Button>}
        {(query.data?.length ?? 0) > limit && <Button onClick={() => setOffset(offset + limit)}>Next</Button>}
      </Row>
    </>
  )
}
