# shellcheck shell=bash
# Builds test images from the programs of this machine, in the OCI folder ./oci.

# Copies files and directories into a tree under their own paths, with the libraries that they need.
add_files() { # TREE PATH…
  mkdir -p "$1"
  cp -RL --parents "${@:2}" "$1"
  find -L "${@:2}" -type f \( -perm -u+x -o -name '*.so' \) -exec ldd {} + 2>/dev/null | grep -oP '(?<=\s)/\S+(?= \()' | sort -u |
    xargs -r cp -L --parents -t "$1"
}

make_image() { # TAG TREE FLAG_OF_UMOCI_CONFIG…
  { [ -d oci ] || umoci init --layout oci; } && tar -C "$2" --owner=0 --group=0 -cf layer.tar . && umoci new --image "oci:$1" &&
    umoci raw add-layer --image "oci:$1" layer.tar && umoci config --image "oci:$1" "${@:3}" || { fail "cannot build the image $1"; finish; }
}
