# Runs a command as the image would: unprivileged, with a read-only root and a clean environment. It needs a private mount namespace.
#   container.sh APP DOTNET HOSTS USER [SOURCE:TARGET...] -- [NAME=VALUE...] COMMAND...
set -eu
app=$1 dotnet=$2 hosts=$3 user=$4
shift 4
bind() { mkdir -p "$2" && mount --bind "$1" "$2"; }
mount --make-rprivate /
mount -t tmpfs -o mode=755 none /run
mkdir -m 777 /run/systemd # for systemd-analyze
bind "$app" /run/app
bind "$dotnet" /run/dotnet
mount --bind "$hosts" /etc/hosts
mount -t tmpfs -o mode=755 none /var/lib
while [ "$1" != -- ]; do
    bind "${1%:*}" "${1##*:}"
    chown "$user" "${1##*:}"
    shift
done
shift
mount -t tmpfs -o mode=755 none /opt
mkdir /opt/quorate
ln -s /run/app/Quorate.Cli /opt/quorate/quorate
mount -t tmpfs none /tmp
mount -o remount,bind,ro /
cd /
exec setpriv --reuid "${user%:*}" --regid "${user#*:}" --clear-groups --no-new-privs \
    env -i HOME=/ PATH=/opt/quorate:/usr/bin:/bin DOTNET_ROOT=/run/dotnet "$@"
