# shellcheck shell=bash
# compress gives pieces of its input to a gzip for each core, because one is slower than a dump. No dump keeps more than eight busy.
# Their results in a row are one gzip file. The file LENGTH gets the size of the input.
compress() {
  local pieces jobs begun=0 ended=0 length=0 started=()
  pieces=$(mktemp -d) && jobs=$(($(nproc) < 8 ? $(nproc) : 8)) || return
  finish() { wait "${started[ended]}" && cat "$pieces/$ended.gz" && rm "$pieces/$ended.gz" && ((++ended)); }

  while true; do
    head -c 8M >"$pieces/$begun" || return
    [[ -s $pieces/$begun ]] || break
    length=$((length + $(wc -c <"$pieces/$begun")))
    ((begun - ended < jobs)) || finish || return
    gzip -1 -n "$pieces/$begun" &
    started[begun++]=$!
  done
  while ((ended < begun)); do finish || return; done
  rm -r "$pieces" && echo $length >LENGTH
}

