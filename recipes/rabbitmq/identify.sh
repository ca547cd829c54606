# shellcheck shell=bash
# Says which data the server has; see job.sh. A cluster keeps its id as long as one node keeps its volume. It is empty if it has only what
# start.sh defines.
set -euo pipefail
(umask 077 && printf %s "$INTERNAL_KEY" >"$HOME/.erlang.cookie")
rabbitmqctl --longnames --node "rabbit@$NAME-0.$DOMAIN" eval '
All = rabbit_definitions:all_definitions(),
Count = lists:sum([length(maps:get(Key, All)) || Key <- [users, vhosts, queues, exchanges, bindings, policies, parameters]]),
Initial = case os:getenv("QUEUE", "") of "" -> 2; _ -> 3 end,
lists:flatten(io_lib:format("data ~s~s", [rabbit_nodes:persistent_cluster_id(), [",empty" || Count =< Initial]])).' | tr -d '"' | tr , '\n'
