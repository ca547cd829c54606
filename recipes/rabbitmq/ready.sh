# A node is ready while it accepts clients and is connected to a majority of its cluster. erl_call asks it, because each
# start of rabbitmqctl takes a second of processor time.
: </dev/tcp/127.0.0.1/5672 || exit
command -v erl_call >/dev/null || exit 0
minority=$(erl_call -R -name "rabbit@$HOSTNAME.$DOMAIN" -timeout 5 -e <<'ERLANG'
Members = rabbit_nodes:list_members(), 2 * length(Members -- [node() | nodes()]) >= max(1, length(Members)).
ERLANG
)
[[ $minority != *"ok, true"* ]] && exit
echo "The node is not connected to a majority of its cluster."
exit 1
