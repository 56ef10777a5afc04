# Fails at once on a host that cannot run containers. preflight.ts checks more, but needs the dependencies, which take
# a minute to install. Without Docker, the private engine needs root, namespaces and writable cgroups.
reason=$(docker version 2>&1 >/dev/null) && exit 0
cgroups=/sys/fs/cgroup/memory
[ -d $cgroups ] || cgroups=/sys/fs/cgroup
[ -w $cgroups ] && unshare --mount --net true 2>/dev/null && exit 0
command -v docker >/dev/null || reason='Docker is not installed.'
cat >&2 <<TEXT
This host cannot run containers. $reason
Start Docker with access for this user, or run as root on Debian 12, outside an unprivileged container.
To try the order book and the counter without a cluster, run \`npm start\`.
TEXT
exit 1
