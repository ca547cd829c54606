# These settings give three replicas to each product that can have several.
postgresql: {parameters: {replicas: 3}}
mysql: {parameters: {replicas: 3}}
mongodb: {parameters: {replicas: 3}}
redis: {parameters: {replicas: 3}}
valkey: {parameters: {replicas: 3}}
rabbitmq: {parameters: {replicas: 3}}
