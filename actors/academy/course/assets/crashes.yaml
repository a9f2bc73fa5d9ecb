title: Survive a bad message
order: 180
text: |
  When your function crashes, the academy undoes what it did and goes on with the next event. The sender then waits for an answer in vain. `try { … } catch { … }` lets you handle the error instead.

  ## Example

  ```js
  function onHear({ text }) {
    try {
      say('That list has ' + JSON.parse(text).length + ' entries')
    } catch {
      say('I cannot read that')
    }
  }
  ```

  `JSON.parse` turns text such as `[4, 10]` into a value. It fails on `[4,`, so the rest of `try` is skipped and `catch` runs.

  ## Your task

  Orders arrive as JSON, like `{"item":"gem"}`. Tell the sender `ok` and the item, as in `ok gem`, or exactly `bad order` if the text is not JSON.
demo: |
  send('onHear', { from: 'shop', text: '[4, 10]' }); said(2)
  send('onHear', { from: 'shop', text: '[4,' }); said('cannot read')
starter: |
  function onMessage({ from, text }) {
    const order = JSON.parse(text)
    tell(from, 'ok ' + order.item)
  }
hints:
  - >-
    Put the two lines inside `try { … }`, and answer `bad order` in `catch { … }`.
scene: |
  const item = pick('gem', 'plum', 'ore')
  send('onMessage', { from: 'shop', text: JSON.stringify({ item }) }); did(['tell', 'shop', 'ok ' + item])
  send('onMessage', { from: 'shop', text: '{"item":' })
  did(['tell', 'shop', 'bad order']).when(({ code }) => /catch\s*(\(\w+\))?\s*\{\s*\}/.test(code), 'An empty catch hides the error from the sender.')
  send('onMessage', { from: 'shop', text: '{"item":"pebble"}' }); did(['tell', 'shop', 'ok pebble'])
  const from = 'buyer' + random(1, 99)
  for (const text of ['{"item":gem}', 'one gem, please', '{"item":"gem",}']) {
    send('onMessage', { from, text }); did(['tell', from, 'bad order'])
  }
  send('onMessage', { from, text: '{ "count": 2, "item": "fish" } ' }); did(['tell', from, 'ok fish'])
solution: |
  function onMessage({ from, text }) {
    try {
      tell(from, 'ok ' + JSON.parse(text).item)
    } catch {
      tell(from, 'bad order')
    }
  }
mistakes:
  - feedback: 'with try and catch'
    code: |
      function onMessage({ from, text }) {
        tell(from, 'ok ' + JSON.parse(text).item)
      }
  - feedback: 'An empty catch'
    code: |
      function onMessage({ from, text }) { try { tell(from, 'ok ' + JSON.parse(text).item) } catch {} }
  - feedback: 'with try and catch'
    code: |
      function onMessage({ from, text }) { tell(from, text.endsWith('}') ? 'ok ' + JSON.parse(text).item : 'bad order') }
  - feedback: 'expected tell("buyer'
    code: |
      function onMessage({ text }) { try { tell('shop', 'ok ' + JSON.parse(text).item) } catch { tell('shop', 'bad order') } }
