# Writes the users, queues, exchanges and policies. RabbitMQ cannot back up messages while it runs.
set -euo pipefail
(umask 077 && printf %s "$INTERNAL_KEY" >"$HOME/.erlang.cookie")
rabbitmqctl --longnames --node "rabbit@$NAME-0.$DOMAIN" export_definitions "$PWD/definitions.json"
printf %s "$USERNAME" >USERNAME
echo "note: A backup of RabbitMQ holds its users, queues, exchanges and policies, but no messages."
