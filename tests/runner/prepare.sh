# shellcheck shell=bash
# The part of ./test that installs and builds what the tests need.

# Installs the Debian packages that the tests use. Without apt or root, the tests that need a missing program are skipped.
install_packages() {
    command -v apt-get >/dev/null && [ "$(id -u)" -eq 0 ] || return 0
    local package missing=() packages=(xz-utils) options=(-q -y --no-install-recommends)
    if [ "$tier" != quick ]; then
        packages+=(zookeeper zookeeper-bin default-jdk-headless python3-kazoo python3-pure-sasl strace faketime postgresql)
        packages+=(chromium-headless-shell prometheus docker-compose systemd iproute2 curl gcc libc6-dev wine wine64 zip zsh)
        packages+=(e2fsprogs mount krb5-kdc krb5-admin-server krb5-user python3-kerberos)
        command -v npm >/dev/null || packages+=(npm)
    fi
    [ "$tier" != full ] || packages+=(buildah)
    for package in "${packages[@]}"; do
        dpkg -s "$package" 2>/dev/null | grep -q '^Status: install ok installed' || missing+=("$package")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    say "installing ${missing[*]}"
    { apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install "${options[@]}" "${missing[@]}"; } \
        >"$results/apt.log" 2>&1 || say "some packages could not be installed; see $results/apt.log"
}

# Runs beside the build, and leaves the location of each program in $results/programs.
install_programs() {
    local found=$results/programs
    mkdir -p "$found"
    install_packages
    [ "$tier" != quick ] || return 0
    {
        ! is_selected Net8 || tests/find-dotnet8 >"$found/dotnet8"
        ! is_selected Interop || tests/find-program helm kubernetes-helm >"$found/helm"
        ! is_selected Style || tests/find-program actionlint actionlint >"$found/actionlint"
        if is_selected Packages && [ "$tier" = full ]; then tests/find-dotnet8 sdk >"$found/sdk8"; fi
        if is_selected Interop && [ "$tier" = full ]; then
            tests/find-program etcd etcd >"$found/etcd"
            tests/find-program kube-apiserver kubernetes-server >"$found/kube-apiserver"
            tests/find-spark-and-flink >"$found/spark-and-flink"
        fi
    } 2>"$results/programs.log"
} 8>&-

find_programs() {
    local found=$results/programs program
    for program in helm actionlint etcd kube-apiserver; do
        [ ! -s "$found/$program" ] || PATH=$PATH:$(<"$found/$program")
    done
    [ ! -s "$found/sdk8" ] || export TESTED_SDK8=$(<"$found/sdk8")
    [ ! -s "$found/spark-and-flink" ] || export QUORATE_INTEROP_SYSTEMS=$(<"$found/spark-and-flink")
}

# Build servers outlive this script, so they must not inherit its lock.
build() { dotnet build "$@" -c Release -v quiet -nologo 8>&-; }

# build_only NAME PROJECT_FOLDER... [-- OPTION...]: builds these projects and what they reference, in one invocation.
build_only() {
    local solution=$results/$1.slnx
    shift
    echo '<Solution>' >"$solution"
    while [ $# -gt 0 ] && [ "$1" != -- ]; do
        echo "  <Project Path=\"../../../$1/${1##*/}.csproj\" />" >>"$solution"
        shift
    done
    echo '</Solution>' >>"$solution"
    build "$solution" -p:ShouldUnsetParentConfigurationAndPlatform=false "${@:2}"
}

print_errors() { grep -E 'error|warning' "$1" | sort -u | head -n 40; }

# Prints the names of the projects with files that differ from the upstream branch, or from HEAD if there is none, as :A:B:.
changed_projects() {
    local base
    base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
    { git diff --name-only "$base"; git ls-files --others --exclude-standard; } 2>/dev/null |
        awk -F / 'BEGIN { printf ":" } { name = $2 ~ /^(Core|Tools)$/ ? $3 : $2 } NF > 2 && !seen[name]++ { printf "%s:", name }'
}

# Gives the tests the assemblies that ./quorate has compiled ahead of time, which saves seconds in each job. The next build restores them.
share_compiled_assemblies() {
    local file
    find tests samples -path '*/bin/Release/net11.0/Quorate*.dll' | while read -r file; do
        [ ! -e ".build/current/${file##*/}" ] || cp ".build/current/${file##*/}" "$file" || return
    done
}

# The quick tier builds only what its tests need, and analyzes only the changed projects.
# The other tiers build and analyze everything, and test the command as users get it.
build_projects() {
    local log=$results/build.log
    if [ "$tier" = quick ]; then
        say building
        export TESTED_COMMAND=$PWD/src/Quorate.Cli/bin/Release/net11.0/Quorate.Cli
        build_only quick "${projects[@]}" -- "-p:AnalyzeOnly=$(changed_projects)" >"$log" 2>&1
    else
        say "building and analyzing the solution, which takes four minutes on a clean clone with two cores"
        export TESTED_COMMAND=$PWD/.build/current/Quorate.Cli
        build Quorate.slnx >"$log" 2>&1 && say "building ./quorate" && ./quorate --version >>"$log" 2>&1 8>&- &&
            share_compiled_assemblies
    fi || { wait; print_errors "$log"; abort "The build failed; see $log"; }
}

# Builds the tests with the planted bugs (src/Core/Quorate.Kernel/Mutants.cs), in folders of their own.
build_mutants() {
    local project with_mutants=()
    for project in "${projects[@]}"; do
        ! uses_trait "$project" Category Mutants || with_mutants+=("$project")
    done
    # The ordinary build has checked these sources and packages.
    build_only mutants "${with_mutants[@]}" -- -f net11.0 -p:Mutants=true -p:RunAnalyzers=false \
        -p:NuGetAudit=false -p:GenerateDocumentationFile=false -p:EmbedAllSources=false -p:ProduceReferenceAssembly=false
}

has_history() { [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = false ]; }

build_releases() {
    if ! has_history; then
        echo "This clone has no history, so the tests that need a release are skipped. To run them: git fetch --unshallow"
    elif [ "$tier" = full ]; then
        tests/build-release all 8>&-
    else
        tests/build-release newest 8>&-
    fi
}

native_command=$PWD/.build/native/Quorate.Cli

# Compiles the command with Native AOT, which saves far more time than it takes (tests/Quorate.TestKit/README.md).
build_native() {
    if [ "$(uname -sm)" != "Linux x86_64" ] || ! { command -v clang || command -v gcc; }; then
        say "the native command needs Linux on x64 with clang or gcc, so the tests use the ordinary one and take longer" >&6
        return
    fi
    # Unlike that of a release, this executable is not unpacked and relocated at each start, which halves the CPU time of a short command.
    # With its default settings, the native compiler spends a fifth of its time collecting garbage. The size is hexadecimal.
    DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 \
        dotnet publish src/Quorate.Cli -c Release -v quiet -nologo -maxCpuCount:1 -o "${native_command%/*}" \
        -p:AheadFor=linux-x64 -p:Native=true -p:PositionIndependentExecutable=false -p:IlcDehydrate=false -p:RunAnalyzers=false 8>&-
}

has_wine() { [ "$(uname -m)" = x86_64 ] && command -v wine >/dev/null; }

build_wine() {
    local project with_wine=()
    has_wine || return 0
    for project in "${projects[@]}"; do
        ! uses_wine "$project" || with_wine+=("$project")
    done
    tests/wine/install "${with_wine[@]}" 6>&- 8>&-
}

# Runs build_NAME for each of these names that a queued job needs.
build_if_needed() {
    local name start log
    for name; do
        grep -qE "^[^ ]+ $name " "$results"/*.queue || continue
        start=$SECONDS log=$results/builds/$name.log
        "build_$name" 6>&1 >"$log" 2>&1 || touch "$results/builds/$name.failed"
        say "the $name build took $((SECONDS - start)) s"
    done
}
