# A node is ready while it accepts clients and is connected to a majority of its cluster.
: </dev/tcp/127.0.0.1/5672 || exit
question='Members = try rabbit_nodes:list_members() catch error:undef -> rabbit_nodes:all() end,
  case 2 * length(Members -- [node() | nodes()]) < length(Members) of true -> has_majority; false -> lacks_majority end.'

# Each start of rabbitmqctl takes a second of processor time, so erl_call is asked first. The official image has it outside the PATH.
PATH+=:$(dirname "$(readlink -f "$(command -v erl)")")
answer=$(erl_call -R -address 127.0.0.1:25672 -timeout 4 -e <<<"$question" 2>/dev/null)
[[ $answer =~ ^\{ok,\ (has|lacks)_majority ]] || answer=$(timeout 10 rabbitmqctl eval "$question") || {
  echo "The node does not say whether it is connected to a majority of its cluster."
  exit 1
}
[[ $answer == *has_majority* ]] && exit
echo "The node is not connected to a majority of its cluster."
exit 1
