apps: [./app.ts, ./mock-server.ts]
data: ./troupe-data
config:
  identity:
    # Anyone who reaches the page can create an account.
    registration: user
    ids: names # owners invite members by name
