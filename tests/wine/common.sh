# shellcheck shell=bash
# The environment of the scripts in this folder.
root=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
# The prefix has a link to the root of the file system. In the checkout, tools that search for files would follow it.
export WINEPREFIX=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/quorate/wine
export WINEDEBUG=${WINEDEBUG:--all} LC_ALL=C.UTF-8
# Wine would otherwise offer to download a browser engine, and add entries to the desktop's menu.
export WINEDLLOVERRIDES='mshtml=;winemenubuilder.exe='
# The programs must find .NET for Windows in its default location, and not the one for Linux.
unset DOTNET_ROOT DOTNET_ROOT_X64 DISPLAY WAYLAND_DISPLAY
# With generated code mapped twice, .NET crashes under Wine 8 when it frees a dynamic method.
export DOTNET_EnableWriteXorExecute=0
# The larger amounts of ./test --full would take hours here.
unset QUORATE_FULL
installation="$WINEPREFIX/drive_c/Program Files/dotnet"
