#!/bin/sh
# Builds an image with BuildKit, pushes it, and writes its reference to the file $RADIUS_EXEC_OUTPUT.
# template.json contains a copy: after a change, run `go test ./recipes -run ImageTemplate -update-script`.
set -eu
export LC_ALL=C

fail() {
  printf '%s\n' "$1" >&2
  exit 1
}

# check VALUE PATTERN MESSAGE fails unless VALUE is a single line that matches PATTERN.
check() {
  [ "$(printf '%s' "$1" | wc -l)" -eq 0 ] && printf '%s\n' "$1" | grep -Eqx -- "$2" || fail "$3"
}

# The loop consumes the flags and appends the options for buildctl, so that no value is parsed twice.
name='' registry='' source='' tag='' dockerfile=Dockerfile platforms=''
set -- "$@" --
while [ "$1" != -- ]; do
  case $1 in
    --name) name=$2 ;;
    --registry) registry=$2 ;;
    --source) source=$2 ;;
    --tag) tag=$2 ;;
    --dockerfile) dockerfile=$2 ;;
    --platform)
      check "$2" '[a-z0-9]+(/[a-z0-9]+){1,2}' "invalid entry in build.platforms: use OS/ARCH, such as linux/amd64"
      platforms=${platforms:+$platforms,}$2
      ;;
    --arg)
      check "$2" '[[:alpha:]_][[:alnum:]_]*' "invalid name in build.args: use letters, digits and underscores"
      set -- "$@" --opt "build-arg:$2=$3"
      shift
      ;;
    *) fail "unknown flag $1" ;;
  esac
  shift 2
done
shift

check "$registry" '[][:alnum:].:[-]+(/[a-z0-9._-]+)*' "invalid registry: register the recipe with registry=HOST[:PORT][/PATH]"
check "$name" '[a-z0-9]+(([._]|-+)[a-z0-9]+)*' "the resource's name cannot be an image name: use letters, digits and hyphens"
check "$tag" '([[:alnum:]_][[:alnum:]_.-]{0,127})?' "invalid tag: use at most 128 letters, digits, dots, hyphens and underscores"
[ -n "$platforms" ] || fail "build.platforms is empty: list a platform, or remove the property"
case /$dockerfile/ in
  //* | */../*) fail "invalid build.dockerfile: use a relative path inside the source" ;;
esac
set -- "$@" --opt "filename=$dockerfile" --opt "platform=$platforms"

# checkout URL REF DIRECTORY fetches a repository and prints the path of the directory in it.
checkout() {
  umask 022
  clone=$(mktemp -d) && cd "$clone" && clone=$(pwd -P) || exit
  export GIT_TERMINAL_PROMPT=0 GIT_ALLOW_PROTOCOL=http:https
  { git init --quiet --template= && git remote add origin "$1" && git fetch --quiet --depth=1 origin -- "${2:-HEAD}" &&
    git checkout --quiet FETCH_HEAD && git submodule --quiet update --init --recursive --depth=1; } >&2 ||
    fail "cannot fetch build.source"
  find . -name .git -prune -exec rm -rf {} +
  found=$(cd "./$3" 2>/dev/null && pwd -P) || found=''
  case $found/ in
    "$clone"/*) printf '%s' "$found" ;;
    *) fail "invalid build.source: the repository has no directory $3" ;;
  esac
}

contents='' context=''
case $source in
  git::* | *://*)
    check "$source" 'git::https?://[[:alnum:].:-]+/[[:alnum:]._~%/+-]+(\?ref=[[:alnum:]_][[:alnum:]._/+-]*)?' \
      "invalid build.source: use git::https://HOST/REPOSITORY.git[//DIRECTORY][?ref=REF], without credentials"
    url=${source#git::} ref='' directory=''
    case $url in *\?ref=*) ref=${url#*\?ref=} url=${url%%\?*} ;; esac
    case $url in *://*//*) directory=${url#*://*//} url=${url%"//$directory"} ;; esac
    url=${url%/}
    # BuildKit recognizes a repository by the suffix .git, which Azure DevOps takes as part of the name.
    case $url in
      */_git/*) contents=$source context=$(checkout "$url" "$ref" "$directory") ;;
      *) set -- "$@" --opt "context=${url%.git}.git#$ref${directory:+:$directory}" ;;
    esac
    ;;
  *)
    root=$(cd "${RADIUS_CONTAINER_IMAGES_LOCAL_CONTEXT_ROOT:-/var/radius/build-contexts}" 2>/dev/null && pwd -P) ||
      fail "there are no local build contexts: use a git source, or set dynamicrp.buildkit.localContexts.existingClaim"
    case $source in /*) ;; *) source=$root/$source ;; esac
    directory=$(cd "$source" 2>/dev/null && pwd -P) || directory=''
    case $directory in
      "$root"/*) ;;
      *) fail "invalid build.source: it is not a directory below $root" ;;
    esac
    [ -n "$tag" ] || contents=$(cd "$directory" && find . -type f -exec sha256sum {} + | sort | sha256sum)
    set -- "$@" --local "context=$directory" --local "dockerfile=$directory"
    ;;
esac

command -v buildctl >/dev/null && [ -n "${BUILDKIT_HOST:-}" ] ||
  fail "BuildKit is not set up: set dynamicrp.buildkit.enabled, or give the server --buildkit-host and buildctl in its PATH"
image=$registry/$name:${tag:-sha256-$(printf '%s\0' "$contents" "$@" | sha256sum | cut -c1-16)}
metadata=$RADIUS_EXEC_OUTPUT.metadata
# These options are not part of the tag. The last one gives the builds for each registry their own cache mounts.
[ -z "$context" ] || set -- "$@" --local "context=$context" --local "dockerfile=$context"
set -- "$@" --opt "build-arg:BUILDKIT_CACHE_MOUNT_NS=$(printf '%s' "$registry" | sha256sum | cut -c1-32)"
buildctl build --progress plain --frontend dockerfile.v0 "$@" --metadata-file "$metadata" --output "type=image,name=$image,push=true"

# The same inputs give another image when a branch or a base image moves. The digest makes its users roll out.
if [ -z "$tag" ]; then
  digest=$(sed -n 's/.*"containerimage.digest": *"\([^"]*\)".*/\1/p' "$metadata")
  image=$image@${digest:?BuildKit reported no digest}
fi
printf '{"imageReference":"%s"}\n' "$image" >"$RADIUS_EXEC_OUTPUT"
