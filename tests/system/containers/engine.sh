#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# A private container engine for tests. Run it inside isolate.sh, which also removes whatever the engine leaves behind.
# The settings work on hosts with hybrid control groups and without CAP_SYS_RESOURCE.
set -eu

usage() {
	cat >&2 <<'END'
Usage: engine.sh serve DIR | rootfs | check

  serve DIR  run the engine in the foreground, with its storage in DIR and the Docker Engine API on DIR/api.sock
  rootfs     write a root file system with BusyBox to standard output, as a tar archive
  check      succeed if all programs are available

ENGINE selects podman (default) or docker. An engine that starts again in the same DIR finds its images and containers.
END
	exit 2
}

fail() {
	echo "engine.sh: $*" >&2
	exit 1
}

serve_podman() {
	mkdir -p "$dir/.config/containers"
	echo '{"default": [{"type": "insecureAcceptAnything"}]}' >"$dir/.config/containers/policy.json"
	printf '%s\n' '[[registry]]' 'location = "127.0.0.1"' 'insecure = true' >"$dir/registries.conf"
	cat >"$dir/containers.conf" <<END
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
helper_binaries_dir = ["$(dirname "$(command -v netavark)")", "/usr/lib/podman", "/usr/libexec/podman"]
lock_type = "file"
runtime = "runc"
[network]
network_backend = "netavark"
network_config_dir = "$dir/net"
END
	HOME=$dir CONTAINERS_CONF=$dir/containers.conf CONTAINERS_REGISTRIES_CONF=$dir/registries.conf \
		exec podman --root "$dir/root" --runroot "$dir/run" --tmpdir "$dir/tmp" --storage-driver vfs \
		system service --time 0 "unix://$dir/api.sock"
}

serve_docker() {
	echo '{}' >"$dir/daemon.json"
	rm -f "$dir/pid"
	exec dockerd --config-file "$dir/daemon.json" --data-root "$dir/root" --exec-root "$dir/run" --pidfile "$dir/pid" \
		--host "unix://$dir/api.sock" --group root --storage-driver vfs --iptables=false \
		--exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "$DTSS_TEST_CGROUP" \
		--init-path "$(command -v tini-static)" --default-ulimit nofile=1024:1024 --oom-score-adjust 0
}

rootfs() {
	root=$(mktemp -d)
	trap 'rm -rf "$root"' EXIT
	install -d -m 755 "$root" "$root/bin" "$root/etc"
	install -d -m 1777 "$root/tmp"
	install "$(command -v busybox-static)" "$root/bin/busybox"
	# The copy runs with its own directory as the root, so its links point to /bin/busybox.
	chroot "$root" /bin/busybox --install -s /bin
	printf '%s\n' root:x:0:0::/:/bin/sh nobody:x:65534:65534::/:/bin/sh >"$root/etc/passwd"
	printf '%s\n' root:x:0: nogroup:x:65534: >"$root/etc/group"
	chmod 644 "$root"/etc/*
	tar -C "$root" -cf - .
}

case ${ENGINE:=podman} in
podman) programs='podman conmon netavark catatonit' ;;
docker) programs='dockerd docker-proxy containerd containerd-shim-runc-v2 tini-static' ;;
*) fail "ENGINE=$ENGINE: expected podman or docker" ;;
esac
for program in $programs runc iptables busybox-static docker-registry; do
	command -v "$program" >/dev/null || fail "$program was not found; run make deps-containers"
done

case ${1:-}:$# in
serve:2)
	[ -n "${DTSS_TEST_CGROUP:-}" ] || fail 'an engine changes the network of its host; run it inside isolate.sh'
	mkdir -p "$2"
	dir=$(realpath "$2")
	rm -f "$dir/api.sock"
	cd "$dir" # conmon writes a file named oom into its working directory.
	"serve_$ENGINE"
	;;
rootfs:1) rootfs ;;
check:1) ;;
*) usage ;;
esac
