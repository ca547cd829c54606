# Writes a consistent dump of the resource's database.
PGUSER=$USERNAME PGPASSWORD=$PASSWORD PGDATABASE=$DATABASE exec pg_dump -h "$HOST" --format=custom --file=database.dump
