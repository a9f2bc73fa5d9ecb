apps: [./app.ts]
data: ./troupe-data
config:
  identity:
    # Anyone who reaches the page can create an account.
    registration: user
    ids: names # players see each other by name
