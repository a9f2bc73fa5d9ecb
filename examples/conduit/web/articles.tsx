// The live list of articles, with likes that show at once.
import { startTransition, useOptimistic, useState } from 'react'
import { usePages } from 'troupe/react'
import { client, token } from './client.ts'
import type { ReactNode } from 'react'
import type { Preview } from '../reads.ts'

export function Articles({ tag, words }: { tag: string | undefined; words: string }): ReactNode {
  const list = usePages(
    client,
    (page) => client.watchRead('article page', { tag, words, limit: 10, ...page }),
    [tag, words],
  )
  return (
    <>
      {list.error && <p role="alert">{list.error.message}</p>}
      {list.value?.length === 0 && <p>No articles.</p>}
      {list.value?.map((article) => (
        <Article key={article.key} article={article} caughtUp={list.caughtUp} />
      ))}
      {list.hasMore && (
        <button onClick={list.loadMore} disabled={list.isLoadingMore}>
          Show more
        </button>
      )}
    </>
  )
}

function Article({ article, caughtUp }: { article: Preview; caughtUp: () => Promise<void> }): ReactNode {
  const [isOn, showAs] = useOptimistic(article.favorited)
  const [problem, setProblem] = useState('')
  async function toggle(): Promise<void> {
    showAs(!isOn)
    await client.call('article like', { slug: article.slug, isOn: !isOn }).then(
      () => setProblem(''),
      (error: unknown) => setProblem((error as Error).message),
    )
    // React drops the optimistic value when this function ends, so the list must have the real one by then.
    await caughtUp()
  }
  return (
    <article>
      <button aria-pressed={isOn} disabled={token === undefined} onClick={() => startTransition(toggle)}>
        ♥ {article.favoritesCount - Number(article.favorited) + Number(isOn)}
      </button>
      <address>{article.author.username}</address>
      <h2>{article.title}</h2>
      <p>
        {article.description} <small>{article.tagList.join(' · ')}</small>
      </p>
      {problem && <p role="alert">{problem}</p>}
    </article>
  )
}
