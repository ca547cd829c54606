# Starts a node of a RabbitMQ cluster. The first pod creates the cluster, and the others join it.
set -euo pipefail
node=rabbit@$HOSTNAME.$DOMAIN
listens() { timeout 5 bash -c ': <"/dev/tcp/$0/5672"' "$1" 2>/dev/null; }
json() { printf '"%s"' "$(printf %s "$1" | sed -z 's/[\\"]/\\&/g; s/\n/\\n/g; s/\r/\\r/g; s/\t/\\t/g')"; }

(umask 077 && printf %s "$INTERNAL_KEY" >"$HOME/.erlang.cookie")
printf '%s\n' "NODENAME=$node" USE_LONGNAME=true "MNESIA_BASE=$PWD/rabbitmq" CONFIG_FILE=/tmp/rabbitmq.conf >"$RABBITMQ_CONF_ENV_FILE"
echo "log.console = true" >/tmp/rabbitmq.conf
until getent hosts "$HOSTNAME.$DOMAIN" >/dev/null; do sleep 1; done

peer=
if [[ $HOSTNAME != "$NAME-0" ]]; then
  peer=$NAME-0.$DOMAIN
elif listens "$NAME-1.$DOMAIN"; then # A first pod that lost its volume must not create a second cluster.
  peer=$NAME-1.$DOMAIN
fi
if [[ $peer ]]; then
  until [[ -d rabbitmq ]] || listens "$peer"; do sleep 1; done
  printf 'cluster_formation.classic_config.nodes.%s\n' "1 = rabbit@$peer" "2 = $node" >>/tmp/rabbitmq.conf
fi

if [[ $HOSTNAME == "$NAME-0" ]]; then
  # The default queue type never changes, because clients could then no longer declare their existing queues.
  [[ -s queue-type ]] || echo "$QUEUE_TYPE" >queue-type
  type=$(json "$(<queue-type)") user=$(json "$USERNAME") queue=
  [[ -z $QUEUE ]] ||
    printf -v queue '{"name": %s, "vhost": "/", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": %s}}' \
      "$(json "$QUEUE")" "$type"
  cat >/tmp/definitions.json <<JSON
{
  "vhosts": [{"name": "/", "metadata": {"default_queue_type": $type}}],
  "users": [{"name": $user, "password": $(json "$PASSWORD"), "tags": ["administrator"]}],
  "permissions": [{"user": $user, "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
  "queues": [$queue]
}
JSON
  echo "load_definitions = /tmp/definitions.json" >>/tmp/rabbitmq.conf
fi

{
  until listens 127.0.0.1; do sleep 1; done
  if [[ $peer ]]; then
    until rabbitmqctl await_online_nodes 2 && rabbitmq-queues grow "$node" all; do sleep 2; done
  fi
  touch /tmp/started
} &
exec rabbitmq-server
