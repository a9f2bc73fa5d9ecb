title: Trade
order: 170
onDeploy: true
text: |
  An offer arrives in `onOffer`. Answer with `accept(from)` or `decline(from)`. A trade happens completely or not at all, even if a computer fails in the middle.

  ## Example

  ```js
  function onOffer({ from, gives, wants }) {
    if (wants === 'pebble') accept(from)
    else decline(from)
  }
  ```

  `gives` is the name of the item that you would get, and `wants` is the one that you would lose. This avatar parts only with pebbles.

  ## Your task

  Accept an offer that gives you a gem, and decline any other.
demo: |
  send('onOffer', { from: 'trader', gives: 'plum', wants: 'gem' }); did(['decline', 'trader'])
  send('onOffer', { from: 'trader', gives: 'plum', wants: 'pebble' }); did(['accept', 'trader'])
starter: |
  function onOffer({ from, gives, wants }) {

  }
hints:
  - >-
    `gives` is what you would get.
scene: |
  const from = 'trader' + random(1, 99)
  room({ inventory: ['apple', 'gem'] })
  for (const [gives, wants, answer] of [['pebble', 'apple', 'decline'], ['gem', 'apple', 'accept'], ['plum', 'gem', 'decline']]) {
    send('onOffer', { from, gives, wants })
    did([answer, from]).ignoring('tell')
      .when(({ actions }) => actions.filter(([name]) => name === 'accept' || name === 'decline').length > 1, 'Give exactly one answer, with if and else.')
  }
solution: |
  function onOffer({ from, gives }) {
    if (gives === 'gem') accept(from)
    else decline(from)
  }
mistakes:
  - feedback: 'exactly one answer'
    code: |
      function onOffer({ from, gives }) { if (gives === 'gem') accept(from); decline(from) }
  - feedback: 'expected accept'
    code: |
      function onOffer({ from, wants }) { if (wants === 'gem') accept(from); else decline(from) }
