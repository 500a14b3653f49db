# shellcheck shell=bash
# The part of ./test that records and prints results. Each job leaves JOB.log, JOB.trx and JOB.count in $results.

results=$PWD/.build/test/$tier

say() { printf '%4ds  %s\n' "$SECONDS" "$*"; }

# Ends a run that cannot start its tests.
abort() {
    printf '%s\n0 passed, 1 failed, 0 skipped\n' "$*"
    exit 1
}

# Prints a hash of the sources, including changes that are not committed.
hash_sources() { git ls-files -z --cached --others --exclude-standard 2>/dev/null | sort -z | xargs -0 -r sha1sum 2>/dev/null | sha1sum; }

# Removes the results of the previous run, unless --resume can use them.
open_results() {
    mkdir -p .build/test && exec 8>.build/test/lock || exit 1
    flock -n 8 || abort "Another ./test is running in this checkout."
    local sources
    sources=$(hash_sources)
    if $resume && [ "$sources" != "$(cat "$results/sources" 2>/dev/null)" ]; then
        say "there is no earlier run of these sources, so every job runs"
        resume=false
    fi
    $resume || rm -rf "$results"
    rm -rf "$results/builds" && mkdir -p "$results/builds" && echo "$sources" >"$results/sources" || exit 1
}

# record JOB PASSED FAILED SKIPPED WALL_SECONDS CPU_SECONDS
record() {
    local job=$1 failed=$3 skipped=$4 log=$results/$1.log
    echo "${*:2}" >"$results/$job.count"
    printf '      %-28s %5d passed %3d failed %3d skipped  %4d s wall, %4d s CPU\n' "$@"
    [ "$skipped" -eq 0 ] || grep -F '[SKIP]' "$log" | sed 's/^.*\] */        skipped: /'
    [ "$failed" -eq 0 ] || grep -vE '^ *at (Xunit|System\.Runtime|InvokeStub|System\.Reflection)' "$log" | tail -n 120 | sed 's/^/        /'
}

has_passed() { [ "$(cut -d ' ' -f 2,3 "$results/$1.count" 2>/dev/null)" = "0 0" ]; }

# Prints the files with the given extension that the planned jobs have left.
result_files() {
    local job
    while read -r _ job _; do
        [ ! -e "$results/$job.$1" ] || echo "$results/$job.$1"
    done <"$results/plan"
}

print_slowest_tests() {
    echo "the slowest tests:"
    result_files trx | xargs -r -d '\n' cat |
        sed -nE 's/.*<UnitTestResult .* testName="([^"]*)".* duration="([0-9]+):([0-9]+):([0-9.]+)".*/\2 \3 \4 \1/p' |
        awk '{ s = $1 * 3600 + $2 * 60 + $3; $1 = $2 = $3 = ""; gsub(/&quot;/, "\""); printf "%8.1f s%s\n", s, $0 }' |
        LC_ALL=C sort -rn | awk 'NR <= 20' | cut -c 1-200
}

# Repeats the failures, for readers who see only the end of the output.
print_failures() {
    result_files log | xargs -r -d '\n' grep -h -A 2 -E '^  Failed ' | grep -vE '^(--|  Error Message:)$' | cut -c 1-240 | head -n 40
}

summarize() {
    local passed failed skipped missing code=0
    print_slowest_tests
    print_failures
    read -r passed failed skipped < <(result_files count | xargs -r -d '\n' cat |
        awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }')
    missing=$(($(wc -l <"$results/plan") - $(result_files count | wc -l)))
    [ "$missing" -eq 0 ] || echo "$missing jobs left no result, and count as failures"
    failed=$((failed + missing))
    [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ] || code=1
    if [ "${CI:-}" = true ] && [ "$skipped" -gt 0 ] && has_history; then
        echo "in CI, no test may be skipped"
        code=1
    fi
    say "done; the logs are in ${results#"$PWD"/}"
    printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
    return $code
}
