#!/bin/bash
# Runs a command line of mongosh with MongoDB's earlier shell, mongo. As in mongosh, scripts have process.env, and a
# command that fails throws. They cannot use newer syntax, such as ?. and ??, or the modules of Node.js.
script='
var process = { env: new Proxy({}, { get: (_, name) => _getEnv(name) || undefined }) };
var disableTelemetry = () => {};
var quietRunCommand = DB.prototype.runCommand;
DB.prototype.runCommand = function (...args) {
  const reply = quietRunCommand.apply(this, args);
  if (!reply.ok) throw Object.assign(new Error(reply.errmsg), { code: reply.code, codeName: reply.codeName });
  return reply;
};
undefined;'
options=() files=()
while (($#)); do
  case $1 in
    --eval) script+=$'\n'"$2;" && shift ;;
    --file) files+=("$2") && shift ;;
    *) options+=("$1") ;;
  esac
  shift
done
exec mongo "${options[@]}" --eval "$script" "${files[@]}"
