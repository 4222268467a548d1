# shellcheck shell=sh
# Copies an image with skopeo and unpacks it with umoci, for `assay system fetch`. images/cache.c describes the cache.
#   sh image.sh REFERENCE TRANSPORT PATH REST CACHE RECORD STAMP
# An interrupted call leaves no partial image, and several calls may run at once.
reference=$1 transport=$2 path=$3 rest=$4 cache=${5%/} record=$6 stamp=$7

fail() {
  printf '%s\n' "$1" >&2
  exit 1
}

for program in skopeo umoci; do
  command -v $program >/dev/null || fail "$program is not installed: install the packages skopeo and umoci"
done
[ -n "$path$rest" ] || fail "the image is empty: set the variable that the key 'image' names"
[ -z "$path" ] || [ -e "$path" ] || fail "$path does not exist; a relative path begins in the system's folder"
# The cache is private, because an image may hold secrets and setuid programs.
(umask 077 && mkdir -p "$cache/names") && work=$(mktemp -d "$cache/fetch-XXXXXX") && cd "$work" ||
  fail "cannot write to $cache: set XDG_CACHE_HOME to another directory"
trap 'chmod -R u+rwX "$work"; rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

if [ -n "$path" ]; then
  # skopeo cannot take a path with a colon, and some versions fail on a compressed archive.
  case $(od -An -N2 -tx1 "$path" 2>/dev/null) in
  ' 1f 8b') gzip -dc "$path" >source ;;
  *) ln -s "$path" source ;;
  esac || exit
  if [ -z "$transport" ] && [ -d "$path" ]; then
    transport=oci
  elif [ -z "$transport" ]; then
    tar -tf source >members || fail "$path is neither an archive from docker save nor an OCI archive or folder"
    grep -qxE '(\./)?manifest\.json' members && transport=docker-archive || transport=oci-archive
  fi
  source=$transport:source${rest:+:$rest}
else
  case $rest in
  docker-daemon:* | containers-storage:*) source=$rest ;;
  *) source=docker://${rest#docker://} ;;
  esac
fi

# Prints a registry reference with its tag replaced by a digest. A tag may move, and skopeo rejects the two together.
by_digest() { # REFERENCE DIGEST
  printf '%s@%s\n' "$(printf '%s\n' "${1%@*}" | sed 's/:[^:/]*$//')" "$2"
}

case $source in docker://*@*) source=$(by_digest "$source" "${source##*@}") ;; esac
printf 'fetching %s\n' "$reference"
skopeo inspect --raw "$source" >manifest && digest=$(skopeo manifest-digest manifest) ||
  fail "skopeo cannot read $reference: check the name, skopeo login, and the tag if it has several; an image that exists only in Docker is docker-daemon:NAME:TAG"
case $source in docker://*) source=$(by_digest "$source" "$digest") ;; esac
image=$cache/${digest#sha256:}
if [ ! -d "$image" ]; then
  mkdir image && skopeo copy --quiet --remove-signatures --dest-compress-format gzip --dest-compress-level 1 "$source" oci:layout:image &&
    skopeo inspect --config oci:layout:image >image/config.json && umoci --log error raw unpack --rootless --image layout:image image/rootfs ||
    fail "cannot unpack $reference into $cache"
  chmod -R u+rwX image && { mv -T image "$image" || [ -d "$image" ]; } || exit
fi
printf '%s %s\n' "$digest" "$stamp" >record && mv -f record "$record" && printf '%s is %s\n' "$reference" "$digest"
