package product

// All is the one table of products. To teach every guard, alert and command another one, add its row.
var All = []Product{
	{
		Name: "postgresql", Title: "PostgreSQL", Types: []string{"postgreSqlDatabases"}, Images: []string{"postgres", "postgresql", "postgis"},
		OtherPrefixes: []string{"pg"}, UnprivilegedOwner: true,
		Client: "postgresql", Verifiable: true, SpaceCheck: "postgresql/space.sh", SpaceCheckLoadsBackup: true, AtomicRestore: true,
		DropCopy: "DROP DATABASE IF EXISTS radial_restore_new; DROP DATABASE IF EXISTS radial_restore_old;",
	},
	{
		Name: "mysql", Title: "MySQL", Types: []string{"mySqlDatabases"}, Images: []string{"mysql"},
		UnprivilegedOwner: true,
		Client:            "mysql", Verifiable: true, SpaceCheck: "mysql/space.sh", SpaceCheckLoadsBackup: true,
		DropCopy: "DROP DATABASE IF EXISTS radial_restore_trial;",
	},
	{
		Name: "mongodb", Title: "MongoDB", Types: []string{"mongoDatabases"}, Images: []string{"mongo", "mongodb"},
		UnprivilegedOwner: true,
		Client:            "mongodb", Verifiable: true, SpaceCheck: "mongodb/space.sh",
	},
	{
		Name: "redis", Title: "Redis", Types: []string{"redisCaches"}, Images: []string{"redis"},
		Cache: true, Eviction: maxmemory,
		Client: "redis", SpaceCheck: "redis/space.sh",
	},
	{
		Name: "valkey", Title: "Valkey", Types: []string{"redisCaches"}, Images: []string{"valkey"},
		Optional: []string{"Radius.Data/redisCaches"}, Cache: true, Eviction: maxmemory,
		Client: "redis", SpaceCheck: "valkey/space.sh",
	},
	{
		Name: "rabbitmq", Title: "RabbitMQ", Types: []string{"rabbitMQ", "rabbitMQQueues"}, Images: []string{"rabbitmq"},
		BacksUpOnlyDefinitions: true,
	},
	{Name: "neo4j", Title: "Neo4j", Types: []string{"neo4jDatabases"}, Images: []string{"neo4j"}},
	{Name: "objectstorage", SpaceCheck: "objectstorage/space.sh"},
	{Title: "SQL Server", Types: []string{"sqlDatabases"}},
}

var maxmemory = Eviction{Policy: "maxmemory-policy", Limit: "maxmemory", ExpiringKeys: "volatile", AllKeys: "allkeys"}
