# Adds the backup's users, queues, exchanges and policies. It deletes nothing, because queues may hold messages.
set -euo pipefail
(umask 077 && printf %s "$INTERNAL_KEY" >"$HOME/.erlang.cookie")
printf %s "$USERNAME" >TARGET_USERNAME
[[ -e USERNAME ]] || cp TARGET_USERNAME USERNAME

# The resource keeps its user, who gets the permissions of the backup's, and its cluster name and default queue type.
# Erlang edits the file, because the image has no other program that reads JSON.
ERL_LIBS=$(dirname "$(readlink -f "$(command -v rabbitmqctl)")")/../plugins erl -noinput -eval '
[{ok, Text}, {ok, Old}, {ok, New}] = [file:read_file(F) || F <- ["definitions.json", "USERNAME", "TARGET_USERNAME"]],
All = case rabbit_json:try_decode(Text) of {ok, Decoded} -> Decoded; _ -> io:put_chars("The backup is damaged.\n"), halt(1) end,
Without = fun(Key, Names) -> [E || E <- maps:get(Key, All, []), not lists:member(maps:get(<<"name">>, E), Names)] end,
Renamed = fun(Key) -> [maps:update_with(<<"user">>, fun(U) when U =:= Old -> New; (U) -> U end, E) || E <- maps:get(Key, All, [])] end,
ok = file:write_file("restored.json", rabbit_json:encode(maps:merge(All, maps:from_list(
  [{Key, Renamed(Key)} || Key <- [<<"permissions">>, <<"topic_permissions">>]] ++
  [{Key, Without(Key, Names)} || {Key, Names} <- [{<<"users">>, [Old, New]}, {<<"vhosts">>, [<<"/">>]},
    {<<"global_parameters">>, [<<"cluster_name">>, <<"internal_cluster_id">>]}]])))),
halt().'
sh -c "${BEFORE_OVERWRITE-}" # See job.sh.
rabbitmqctl --longnames --node "rabbit@$NAME-0.$DOMAIN" import_definitions "$PWD/restored.json"
echo "note: The users, queues, exchanges and policies were added. A backup of RabbitMQ holds no messages."
