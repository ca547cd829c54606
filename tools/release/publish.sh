#!/usr/bin/env bash
# publish.sh DIR REGISTRY pushes the images and the chart of the release in DIR, and signs them and the checksums.
# It needs skopeo, cosign and helm in PATH, and uses the login in ~/.docker/config.json. It can be repeated after a failure.
#
# With COSIGN_KEY it signs with that key, and contacts only the registry. In a GitHub workflow it otherwise signs with the
# workflow's identity, which Sigstore records in its public log.
set -euo pipefail
refuse() { echo "cannot publish: $1" >&2; exit 1; }

dir=${1:-}
registry=${2:-}
[ -n "$registry" ] || refuse "name a registry, as in make publish REGISTRY=registry.example.com/radial"
for program in skopeo cosign helm; do
  command -v $program >/dev/null || refuse "$program is not in PATH"
done

signing=(--yes)
if [ -n "${COSIGN_KEY:-}" ]; then
  signing+=(--key "$COSIGN_KEY" --use-signing-config=false --tlog-upload=false)
elif [ -z "${ACTIONS_ID_TOKEN_REQUEST_URL:-}" ]; then
  refuse "set COSIGN_KEY, or run this in a workflow with the permission id-token: write"
fi

(cd "$dir" && sha256sum --check --quiet checksums.txt) || refuse "$dir is incomplete or was changed: run make release"
chart=$(grep -o 'radial-.*\.tgz$' "$dir/checksums.txt") || refuse "$dir has no chart"
archives=$(grep -o 'radial-.*\.oci\.tar$' "$dir/checksums.txt") || refuse "$dir has no images, which need a Linux platform"
version=$(basename "${chart#radial-}" .tgz)

# Only a registry on this machine may lack TLS.
tls=true plain=false
if [[ $registry =~ ^(localhost|127\.0\.0\.1):[0-9]+(/|$) ]]; then
  tls=false plain=true
fi

# This signature comes first, so that nothing is pushed if signing does not work.
cosign sign-blob "${signing[@]}" --bundle "$dir/checksums.txt.sigstore.json" "$dir/checksums.txt"

digest_file=$(mktemp)
trap 'rm -f "$digest_file"' EXIT
for archive in $archives; do
  image=$registry/${archive%"-$version.oci.tar"}
  # Skopeo's policy is about signatures of the source, which the checksums cover instead.
  skopeo --insecure-policy copy --quiet --all --preserve-digests --dest-tls-verify=$tls --digestfile "$digest_file" \
    "oci-archive:$dir/$archive" "docker://$image:$version"
  cosign sign "${signing[@]}" "$image@$(<"$digest_file")"
  echo "published $image:$version"
done

# The chart comes last, so that it never names an image that is missing.
pushed=$(helm push --plain-http=$plain "$dir/$chart" "oci://$registry/charts" 2>&1) || refuse "$pushed"
cosign sign "${signing[@]}" "$registry/charts/radial@$(sed -n 's/^Digest: //p' <<<"$pushed")"
echo "published $registry/charts/radial:$version"
