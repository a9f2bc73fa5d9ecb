title: Look around
order: 110
text: |
  `look()` describes your surroundings, and `look().items` lists what lies there. `take(item)` picks one thing up. This room is your own, so no classmate can take its items.

  ## Example

  ```js
  function onStart() {
    for (const item of look().items) {
      if (item === 'apple') take(item)
    }
  }
  ```

  The list holds names, such as `['pebble', 'apple']`, and this takes only the apple. `!==` is the opposite of `===`.

  ## Your task

  When your code starts, take every item except `'pebble'`.
demo: |
  room({ items: ['pebble', 'apple'] }); carries('apple')
starter: |
  function onStart() {
    console.log(look().items)
  }
hints:
  - >-
    Loop over `look().items`.
  - >-
    `item !== 'pebble'` is true for everything else.
scene: |
  const wanted = ['gem', pick('apple', 'plum', 'fish', 'ore')]
  room({ items: ['pebble', ...wanted] })
  carries(...wanted)
    .when(({ code }) => !/\blook\b/.test(code), 'The items change with each check, so read them from look().items.')
    .when(({ carried }) => carried.includes('pebble'), "Leave the item named 'pebble'.")
solution: |
  function onStart() {
    for (const item of look().items) {
      if (item !== 'pebble') take(item)
    }
  }
mistakes:
  - feedback: 'read them from look().items'
    code: |
      function onStart() { take('gem') }
  - feedback: 'call it with brackets'
    code: |
      function onStart() { for (const item of look.items) take(item) }
