// Names the entities that a list leaves out.
import { Notice } from '../index.ts'
import type { ReactNode } from 'react'

export function UnindexedNotice({ paths }: { paths: readonly string[] | undefined }): ReactNode {
  if (paths === undefined) return undefined
  return (
    <Notice tone="warn">Entities that cannot be indexed are left out, including: {paths.join(', ')}</Notice>
  )
}
