package address

import (
	"path"
	"slices"
	"strings"
)

// Technology is a kind of server.
type Technology struct {
	Title string
	Port  int
	// Names are the URL schemes, images and words that indicate the technology. The first is the usual one.
	Names []string

	databases bool
}

// These are the technologies that are recognized.
var (
	Redis      = &Technology{"Redis", 6379, []string{"redis", "rediss", "valkey"}, false}
	PostgreSQL = &Technology{"PostgreSQL", 5432, []string{"postgres", "postgresql", "pg", "pghost", "postgis", "pgsql"}, true}
	MySQL      = &Technology{"MySQL", 3306, []string{"mysql", "mysql2", "mariadb"}, true}
	SQLServer  = &Technology{"SQL Server", 1433, []string{"sqlserver", "mssql", "sqlsrv"}, true}
	MongoDB    = &Technology{"MongoDB", 27017, []string{"mongodb", "mongo"}, true}
	RabbitMQ   = &Technology{"RabbitMQ", 5672, []string{"rabbitmq", "amqp", "amqps"}, false}
	Kafka      = &Technology{"Kafka", 9092, []string{"kafka"}, false}
	Memcached  = &Technology{"Memcached", 11211, []string{"memcached", "memcache"}, false}
	NATS       = &Technology{"NATS", 4222, []string{"nats"}, false}

	technologies = []*Technology{Redis, PostgreSQL, MySQL, SQLServer, MongoDB, RabbitMQ, Kafka, Memcached, NATS}
)

// HasDatabases reports whether one server has several databases. t may be nil.
func (t *Technology) HasDatabases() bool { return t != nil && t.databases }

// TechnologyNamed returns the technology that one of the names indicates, or nil.
func TechnologyNamed(names ...string) *Technology {
	for _, name := range names {
		for _, t := range technologies {
			if slices.Contains(t.Names, name) {
				return t
			}
		}
	}
	return nil
}

// TechnologyOfImage returns the technology that the repository of an image is named after, or nil.
func TechnologyOfImage(image string) *Technology {
	name, _, _ := strings.Cut(path.Base(image), ":")
	return TechnologyNamed(strings.TrimSuffix(name, "@sha256"))
}

// TechnologyOnPort returns the technology with a default port, or nil.
func TechnologyOnPort(port int) *Technology {
	if i := slices.IndexFunc(technologies, func(t *Technology) bool { return t.Port == port }); i >= 0 {
		return technologies[i]
	}
	return nil
}
