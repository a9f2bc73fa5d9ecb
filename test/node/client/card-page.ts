// A page that saves a card's title at each key, and mounts hooks on request.
import { createElement, useEffect } from 'react'
import { createRoot } from 'react-dom/client'
import { connect } from '../../../node/client/index.ts'
import { useEntity, usePendingWrites, useRead } from '../../../node/client/react/index.ts'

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
