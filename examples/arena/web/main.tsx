// Mounts the page, which shows the login, the lobby or a match.
import { StrictMode, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { Lobby } from './lobby.tsx'
import { Match } from './match.tsx'
import type { ReactNode } from 'react'

function Arena(): ReactNode {
  const [name, setName] = useState<string>()
  return (
    <main>
      <h1>Arena</h1>
      {name === undefined ? (
        <Lobby onJoin={setName} />
      ) : (
        <Match name={name} onLeave={() => setName(undefined)} />
      )}
    </main>
  )
}

createRoot(document.querySelector('#root') as Element).render(
  <StrictMode>
    <Arena />
  </StrictMode>,
)
