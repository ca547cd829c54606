# A node is ready while it accepts clients and is connected to a majority of its cluster. The probe has 15 seconds.
: </dev/tcp/127.0.0.1/5672 || exit
question='Members = try rabbit_nodes:list_members() catch error:undef -> rabbit_nodes:all() end,
  case 2 * length(Members -- [node() | nodes()]) < length(Members) of true -> has_majority; false -> lacks_majority end.'
deadline=8

# ask runs a tool until the deadline, and stores its answer.
ask() {
  local left=$((deadline - SECONDS)) answer
  ((left > 0)) || return
  answer=$(timeout -s KILL $left "$@") || return
  [[ $answer =~ (has|lacks)_majority\}?$ ]] || return
  echo "${BASH_REMATCH[1]}" >/tmp/majority
}

# The kernel accepts connections even for a broker that hangs, so greets begins a handshake.
greets() { { printf 'AMQP\0\0\11\1' >&3 && read -r -N 1 -t 6 -u 3; } 3<>/dev/tcp/127.0.0.1/5672; }

# Each start of rabbitmqctl takes a second of processor time, so erl_call is asked first. The official image has it outside the PATH.
PATH+=:$(dirname "$(readlink -f "$(command -v erl)")")
if ! ask erl_call -R -address 127.0.0.1:25672 -e <<<"$question" 2>/dev/null && ! ask rabbitmqctl eval "$question"; then
  # On a busy machine, the tools run out of time although the broker is healthy. Its last answer then holds while it serves clients.
  if ((SECONDS < deadline)) || [[ ! -s /tmp/majority ]]; then
    echo "The node does not say whether it is connected to a majority of its cluster."
    exit 1
  fi
  if ! greets; then
    echo "The node does not answer its clients."
    exit 1
  fi
fi

[[ $(</tmp/majority) == has ]] && exit
echo "The node is not connected to a majority of its cluster."
exit 1
