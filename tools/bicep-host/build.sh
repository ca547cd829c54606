#!/usr/bin/env bash
# build.sh DIR builds the host into DIR/host, where DIR has the conda packages bicep and dotnet. It downloads nothing.
set -euo pipefail
dir=$1 sources=$(dirname "$0")
[ -d "$dir" ] || exit 0
stamp=$(cat "$sources"/* | cksum)
[ "$stamp" != "$(cat "$dir/host/stamp" 2>/dev/null)" ] || exit 0

export DOTNET_ROOT=$dir/lib/dotnet DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1
export DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=1 DOTNET_GENERATE_ASPNET_CERTIFICATE=false
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$sources"/{Host.cs,host.csproj} "$work"
"$DOTNET_ROOT/dotnet" build "$work" --source "$work" --configuration Release --output "$dir/host" --verbosity quiet \
  --disable-build-servers "-property:Bicep=$dir/libexec/bicep"
"$DOTNET_ROOT/dotnet" "$dir/host/host.dll" "$dir/host/azure-types"
echo "$stamp" >"$dir/host/stamp"
