#!/usr/bin/env bash
# Builds and runs a project's image without an engine or a registry. Call it in new network and mount namespaces.
#   buildah.sh WORK_FOLDER prepare | build PROJECT | run NUMBER FOLDER USER ENV_AND_COMMAND...
set -euo pipefail
work=$1 action=$2
shift 2
export CONTAINERS_STORAGE_CONF=$work/storage.conf CONTAINERS_CONF=$work/containers.conf

# A bridge, and a stand-in for the Node.js image that is made of this machine's programs.
prepare() {
  printf '[storage]\ndriver="overlay"\ngraphroot="%s/store"\nrunroot="%s/run"\n' "$work" "$work" >"$CONTAINERS_STORAGE_CONF"
  printf '[containers]\ncgroups="disabled"\ndefault_sysctls=[]\ndefault_ulimits=[]\n' >"$CONTAINERS_CONF"
  ip link set lo up
  ip link add instances type bridge
  ip address add 10.77.0.1/24 dev instances
  ip link set instances up
  mkdir -p /run/netns && mount -t tmpfs netns /run/netns

  local base=$work/base node tools container
  node=$(readlink -f "$(command -v node)")
  mkdir -p "$base"/usr/{bin,lib,lib64,local/{bin,lib/node_modules}} "$base"/{etc,proc,dev,run,root,var/lib}
  mkdir -m 1777 "$base/tmp"
  for folder in bin lib lib64; do ln -s usr/$folder "$base/$folder"; done
  tools=$(echo /usr/bin/{sh,env,chmod,install,rm,setpriv})
  tar ch $tools /lib/*/lib{rt,util}.so.1 $(ldd $tools "$node" | grep -o '/lib[^ :]*\.so[^ ]*' | sort -u) 2>/dev/null |
    tar x --keep-directory-symlink -C "$base"
  cp "$node" "$base/usr/local/bin/node"
  cp -a "$(dirname "$(dirname "$(readlink -f "$(command -v npm)")")")" "$base/usr/local/lib/node_modules/npm"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$base/usr/local/bin/npm"
  printf 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n' >"$base/etc/passwd"
  container=$(buildah from scratch)
  buildah add --quiet "$container" "$base" /
  buildah config --env PATH=/usr/local/bin:/usr/bin --env npm_config_offline=true --env npm_config_audit=false \
    --env "npm_config_registry=$(npm config get registry)" "$container"
  buildah run --isolation chroot "$container" node --version
  buildah commit --quiet --rm "$container" node-standin
}

# Prints the description of the image.
build() {
  buildah build --pull=never --isolation chroot --format docker -v "$(npm config get cache):/root/.npm" \
    --build-arg NODE_IMAGE=localhost/node-standin -t project "$1" >&2
  ln -s "$(buildah mount "$(buildah from --pull=never localhost/project)")" "$work/root"
  buildah inspect --type image localhost/project
}

# As PID 1, on a read-only root, without capabilities, and with the address 10.77.0.NUMBER.
run() {
  local name=instance$1
  ip netns add $name
  ip link add $name type veth peer eth0 netns $name
  ip link set $name master instances up
  ip -n $name address add 10.77.0.$1/24 dev eth0
  for link in lo eth0; do ip -n $name link set $link up; done
  export root=$(readlink "$work/root") folder=$2 user=$3
  shift 3
  exec nsenter --net=/run/netns/$name unshare --mount --pid --kill-child sh -ec '
    mount --bind -o ro $root $root
    mount -t proc proc $root/proc
    mount -t tmpfs tmp $root/tmp
    mount -t tmpfs -o uid=${user%:*},mode=700 data $root/var/lib/troupe
    mount -t tmpfs dev $root/dev
    mknod -m 666 $root/dev/null c 1 3
    exec chroot $root /usr/bin/setpriv --reuid ${user%:*} --regid ${user#*:} --clear-groups --no-new-privs \
      --pdeathsig KILL --bounding-set -all /usr/bin/env -i -C $folder "$@"' - "$@"
}

"$action" "$@"
