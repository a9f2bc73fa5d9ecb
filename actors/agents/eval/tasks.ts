// Thirty model-labelled requests about the Chinook database, each with a reference query in SQLite's dialect.

export const evalTasks: readonly (readonly [request: string, sql: string])[] = [
  ['The number of tracks', 'SELECT count(*) FROM Track'],
  [
    'Выручка по странам выставления счёта: страна и сумма',
    'SELECT BillingCountry, sum(Total) FROM Invoice GROUP BY 1',
  ],
  ['The total of all invoices', 'SELECT sum(Total) FROM Invoice'],
  ['The names of all media types', 'SELECT Name FROM MediaType'],
  ['Each country with its number of customers', 'SELECT Country, count(*) FROM Customer GROUP BY 1'],
  [
    'Revenue by month, with the month as YYYY-MM',
    "SELECT strftime('%Y-%m', InvoiceDate), sum(Total) FROM Invoice GROUP BY 1",
  ],
  ['The names of the five longest tracks', 'SELECT Name FROM Track ORDER BY Milliseconds DESC LIMIT 5'],
  ['The number of tracks without a composer', "SELECT count(*) FROM Track WHERE coalesce(Composer, '') = ''"],
  [
    'Each genre name with its number of tracks',
    'SELECT g.Name, count(*) FROM Track JOIN Genre g USING (GenreId) GROUP BY 1',
  ],
  [
    'The titles of the albums by Led Zeppelin',
    "SELECT Title FROM Album JOIN Artist USING (ArtistId) WHERE Name = 'Led Zeppelin'",
  ],
  [
    'The number of artists without an album',
    'SELECT count(*) FROM Artist WHERE ArtistId NOT IN (SELECT ArtistId FROM Album)',
  ],
  [
    'Name and album count of the three artists with the most albums',
    'SELECT Name, count(*) FROM Album JOIN Artist USING (ArtistId) GROUP BY 1 ORDER BY 2 DESC LIMIT 3',
  ],
  [
    'Name and revenue of each genre that has sales',
    'SELECT g.Name, sum(l.UnitPrice * Quantity) FROM InvoiceLine l JOIN Track USING (TrackId) JOIN Genre g USING (GenreId) GROUP BY 1',
  ],
  [
    'The ids of customers who spent more than 45 in total',
    'SELECT CustomerId FROM Invoice GROUP BY 1 HAVING sum(Total) > 45',
  ],
  [
    'The number of tracks that were never sold',
    'SELECT count(*) FROM Track WHERE TrackId NOT IN (SELECT TrackId FROM InvoiceLine)',
  ],
  [
    "For employees who have a manager: their last name and the manager's last name",
    'SELECT e.LastName, m.LastName FROM Employee e JOIN Employee m ON e.ReportsTo = m.EmployeeId',
  ],
  [
    "Each support representative's last name and the revenue from their customers",
    'SELECT e.LastName, sum(Total) FROM Invoice JOIN Customer USING (CustomerId) JOIN Employee e ON SupportRepId = EmployeeId GROUP BY 1',
  ],
  [
    'Each playlist id with its number of tracks, including empty playlists',
    'SELECT PlaylistId, count(TrackId) FROM Playlist LEFT JOIN PlaylistTrack USING (PlaylistId) GROUP BY 1',
  ],
  [
    'Each year with the cumulative revenue up to its end',
    "SELECT year, sum(total) OVER (ORDER BY year) FROM (SELECT strftime('%Y', InvoiceDate) year, sum(Total) total FROM Invoice GROUP BY 1)",
  ],
  [
    'The number of invoices above the average total',
    'SELECT count(*) FROM Invoice WHERE Total > (SELECT avg(Total) FROM Invoice)',
  ],
  [
    'The number of albums with tracks of more than one genre',
    'SELECT count(*) FROM (SELECT 1 FROM Track GROUP BY AlbumId HAVING count(DISTINCT GenreId) > 1)',
  ],
  ['Количество клиентов из Бразилии', "SELECT count(*) FROM Customer WHERE Country = 'Brazil'"],
  ['Средняя сумма счёта', 'SELECT avg(Total) FROM Invoice'],
  [
    'Год и количество счетов за этот год',
    "SELECT strftime('%Y', InvoiceDate), count(*) FROM Invoice GROUP BY 1",
  ],
  ['Должность и число сотрудников на ней', 'SELECT Title, count(*) FROM Employee GROUP BY 1'],
  ['Количество треков длиннее десяти минут', 'SELECT count(*) FROM Track WHERE Milliseconds > 600000'],
  [
    'Название альбома с наибольшим числом треков',
    'SELECT Title FROM Album JOIN Track USING (AlbumId) GROUP BY AlbumId ORDER BY count(*) DESC LIMIT 1',
  ],
  [
    'Названия стран, в которых не меньше пяти клиентов',
    'SELECT Country FROM Customer GROUP BY 1 HAVING count(*) >= 5',
  ],
  [
    'Сколько разных клиентов покупали треки жанра Jazz',
    "SELECT count(DISTINCT CustomerId) FROM Invoice JOIN InvoiceLine USING (InvoiceId) JOIN Track USING (TrackId) JOIN Genre g USING (GenreId) WHERE g.Name = 'Jazz'",
  ],
  [
    'Имя исполнителя с наибольшей выручкой',
    'SELECT a.Name FROM InvoiceLine l JOIN Track USING (TrackId) JOIN Album USING (AlbumId) JOIN Artist a USING (ArtistId) GROUP BY 1 ORDER BY sum(l.UnitPrice * Quantity) DESC LIMIT 1',
  ],
]
