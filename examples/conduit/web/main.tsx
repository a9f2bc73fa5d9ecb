// Conduit's page: the newest articles, a search, the popular tags and the user's forms.
import { useState } from 'react'
import { createRoot } from 'react-dom/client'
import { useRead } from 'troupe/react'
import { Articles } from './articles.tsx'
import { client, token } from './client.ts'
import { Form } from './form.tsx'
import type { ReactNode } from 'react'
import type { Login } from '../accounts.ts'

function enter(login?: Login): void {
  if (login === undefined) sessionStorage.removeItem('token')
  else sessionStorage.setItem('token', login.user.token)
  location.reload()
}

function Conduit(): ReactNode {
  const [tag, setTag] = useState<string>()
  const [words, setWords] = useState('')
  const popular = useRead(client, 'tag list')
  return (
    <>
      <main>
        <h1>conduit</h1>
        <input
          type="search"
          aria-label="Search"
          placeholder="Search"
          value={words}
          onChange={({ target }) => setWords(target.value)}
        />
        {popular.value?.tags.map((name) => (
          <button
            key={name}
            aria-pressed={name === tag}
            onClick={() => setTag(name === tag ? undefined : name)}
          >
            {name}
          </button>
        ))}
        <Articles tag={tag} words={words} />
      </main>
      {token === undefined ? (
        <aside>
          <Form
            label="Sign in"
            fields={['email', 'password']}
            send={(user) => client.call('account login', { user }).then(enter)}
          />
          <Form
            label="Sign up"
            fields={['username', 'email', 'password']}
            send={(user) => client.call('account register', { user }).then(enter)}
          />
        </aside>
      ) : (
        <aside>
          <Form
            label="Publish"
            fields={['title', 'description', 'body', 'tags']}
            send={({ tags, ...draft }) =>
              client.call('article publish', { article: { ...draft, tagList: tags.match(/[^\s,]+/g) ?? [] } })
            }
          />
          <Form
            label="Rename"
            fields={['username']}
            send={(user) => client.call('account update', { user })}
          />
          <button onClick={() => enter()}>Sign out</button>
        </aside>
      )}
    </>
  )
}

createRoot(document.querySelector('#root') as Element).render(<Conduit />)
