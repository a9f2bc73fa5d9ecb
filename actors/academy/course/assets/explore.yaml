title: Follow directions
order: 120
text: |
  `onHear` runs when someone speaks near you. `look().exits` lists the ways out, `list.includes(value)` tests whether a list has a value, and `go(exit)` leaves.

  ## Example

  ```js
  function onHear({ from, text }) {
    if (look().items.includes(text)) take(text)
  }
  ```

  `from` is who spoke, and `text` is what they said. If someone says `gem` and a gem lies here, the avatar takes it. Other words do nothing.

  ## Your task

  If what you hear is the name of an exit, go there. Otherwise stay.
demo: |
  room({ items: ['gem'] })
  send('onHear', { from: 'guide', text: 'nice day' }); did()
  send('onHear', { from: 'guide', text: 'gem' }); carries('gem')
starter: |
  function onHear({ from, text }) {

  }
hints:
  - >-
    The condition is `look().exits.includes(text)`.
scene: |
  const exit = pick('east', 'west', 'south')
  room({ exits: ['north', exit] })
  send('onHear', { from: 'guide', text: 'nice day' })
  did().ignoring('tell').when(({ actions }) => actions.some(([name]) => name === 'go'), 'Go only if the text is an exit.')
  send('onHear', { from: 'guide', text: exit }); did(['go', exit]).ignoring('tell')
  const door = pick('hatch', 'gate', 'ladder')
  const advice = 'Each room has its own exits, so read them from look().exits.'
  room({ exits: [door, 'up'] })
  send('onHear', { from: 'guide', text: exit }); did().ignoring('tell').or(advice)
  send('onHear', { from: 'guide', text: door }); did(['go', door]).ignoring('tell').or(advice)
solution: |
  function onHear({ text }) {
    if (look().exits.includes(text)) go(text)
  }
mistakes:
  - feedback: 'only if the text is an exit'
    code: |
      function onHear({ text }) { go(text) }
  - feedback: 'its own exits'
    code: |
      function onHear({ text }) { if (['north', 'south', 'east', 'west'].includes(text)) go(text) }
