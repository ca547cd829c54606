# Changes the user's password. RabbitMQ accepts one password, and keeps its connections open.
set -euo pipefail
(umask 077 && printf %s "$INTERNAL_KEY" >"$HOME/.erlang.cookie")
control() { rabbitmqctl --longnames --node "rabbit@$NAME-0.$DOMAIN" --quiet "$1" -- "$USERNAME" "$2"; }

if [[ $ROTATION_STEP == prepare ]]; then
  control authenticate_user "$OLD_PASSWORD"
else
  control change_password "$NEW_PASSWORD"
fi
