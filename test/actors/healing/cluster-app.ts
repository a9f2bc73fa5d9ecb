// An app with an action that must not run twice: it appends a line to a file and never returns.
import { appendFileSync } from 'node:fs'
import { defineApp } from 'troupe'
import { healing } from 'troupe/healing'

export const app = defineApp({
  name: 'pager',
  requires: ['healing'],
  start({ node }) {
    healing(node).addAction<{ file: string }, undefined>({
      name: 'page',
      risk: 'low',
      timeoutMs: 600_000,
      run: ({ args }) => new Promise(() => appendFileSync(args.file, `${node.name}\n`)),
    })
  },
})
