// A page that saves a card's title at each key, and mounts hooks on request.
import { createElement, useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { connect } from '../../../node/client/index.ts'
import { useEntity, usePendingWrites, useRead, useRoom } from '../../../node/client/react/index.ts'

export const client = connect(location.origin, { token: 'ada' })

function mount(Component) {
  createRoot(document.body.appendChild(document.createElement('div'))).render(createElement(Component))
}

export function edit(key) {
  const onChange = ({ target }) =>
    client.entity('card', key).ask('edit', { title: target.value, text: target.value }, { retry: true })
  mount(() => {
    const { value } = useEntity(client, 'card', key)
    const text = `${usePendingWrites(client)} pending: ${value?.title}`
    return createElement('main', {}, createElement('input', { onChange }), createElement('p', {}, text))
  })
}

/** Mounts a seat whose secret stays the same. It is skipped until `setKey` gets a key. */
export function seat(secret) {
  return new Promise((resolve) =>
    mount(() => {
      const [key, setKey] = useState()
      const { status } = useRoom(client, 'room', key, { secret, skip: key === undefined })
      useEffect(() => resolve({ setKey }), [])
      return `seat ${status}`
    }),
  )
}

/** The values that a new component renders until it is live. It stays mounted. */
export function valuesOf(hook, ...args) {
  const values = []
  return new Promise((resolve) =>
    mount(() => {
      const { status, value } = { useEntity, useRead }[hook](client, ...args)
      values.push(value)
      useEffect(() => void (status === 'live' && resolve([...values])))
      return null
    }),
  )
}
