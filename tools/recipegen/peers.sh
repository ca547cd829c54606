# find_source is for a first pod with an empty volume. It sets source to the pod with the newest data, or to nothing if
# every other pod says that it is empty. A pod that does not answer may hold the only copy, so it is asked again. With
# the argument any, the first pod with data is enough.
#
# The start script defines position HOST, which prints 0 for an empty server and more for newer data, or fails.
find_source() {
  local i host at newest missing reported= deadline=$((SECONDS + 300))
  while :; do
    source= newest=0 missing=
    for i in 1 2 3 4 5 6; do
      host=$NAME-$i.$DOMAIN
      ((i < REPLICAS)) || getent hosts "$host" >/dev/null || continue
      if ! at=$(position "$host" 2>/dev/null) || [[ ! $at =~ ^[0-9]+$ ]]; then
        missing+=" $NAME-$i"
      elif ((at > newest)); then
        source=$host newest=$at
      fi
    done
    [[ $missing && ! ($source && ${1-} == any) ]] || return 0
    [[ $missing == "$reported" ]] || echo "The volume is empty: waiting for$missing, which may have the data."
    reported=$missing
    if ((SECONDS > deadline)); then # The next start reads REPLICAS again.
      echo "The volume is empty, and$missing did not answer: start it, or delete its claim and pod to give up its data." |
        tee /dev/termination-log
      return 1
    fi
    sleep 1
  done
}

# refuse_init_scripts fails if the image has scripts that its entrypoint would run for a new database.
refuse_init_scripts() {
  compgen -G '/docker-entrypoint-initdb.d/*' >/dev/null || return 0
  echo "This recipe does not run the image's scripts in /docker-entrypoint-initdb.d: use an image without them, and run them in a Job." |
    tee /dev/termination-log
  return 1
}

