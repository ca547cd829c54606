connections:
  redis: {source: /planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/cache}
  Redis: {source: 'https://redis.example'}
  a_b: {source: 'tcp://backend:1'}
