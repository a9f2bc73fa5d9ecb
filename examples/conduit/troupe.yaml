apps: [./app.ts]
data: ./troupe-data
