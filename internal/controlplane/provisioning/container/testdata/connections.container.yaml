connections:
  redis: {source: /planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/cache}
  api: {source: 'http://name:password@backend:8080'}
  silent: {source: /planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/cache, disableDefaultEnvVars: true}
  far: {source: /planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/far}
container:
  image: registry.example.com/web:1
  env:
    CONNECTION_REDIS_PORT: {value: '7777'}
    URL: {value: 'redis://$(CONNECTION_REDIS_HOST)'}
