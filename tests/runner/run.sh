# shellcheck shell=bash
# The part of ./test that runs the jobs of the plan.

# Checks that are commands instead of test projects. Each counts as one test. Code 77 means that its program is missing.
check_Format() { dotnet tool restore && dotnet csharpier check . ; }
check_Site() { docs/site/build && tests/start-artifact site artifacts/site; }
check_Workflow() {
    command -v actionlint >/dev/null || { echo "[SKIP] needs actionlint"; return 77; }
    actionlint
}

# The seconds after which a job counts as hung. A cpu job may first have to wait until the whole timed lane has finished.
declare -A time_limits=([early]=2400 [timed]=2400 [cpu]=6000)

# execute LANE JOB DLL FILTER: runs a job within the time limit, and prints its log. A .trx file gets the time of each test.
execute() {
    local job=$2 dll=$3 filter=$4 settings=() seconds=${time_limits[$1]} dotnet8=$results/programs/dotnet8
    [ "$dll" != - ] || { "check_$job"; return; }
    [ "$tier" != full ] || seconds=48000
    if [[ $dll == */net8.0/* ]]; then
        [ -s "$dotnet8" ] || { echo "[SKIP] needs the ASP.NET Core 8 runtime, or micromamba to install it"; return 77; }
        settings+=("RunConfiguration.DotNetHostPath=$(<"$dotnet8")")
    fi
    if [[ $dll == .build/windows/* ]]; then
        has_wine || { echo "[SKIP] needs Wine on x64 (Debian packages wine and wine64)"; return 77; }
        # One process of Wine serves every wait and socket call. More classes at once would only queue there, and miss their deadlines.
        settings+=("RunConfiguration.DotNetHostPath=$PWD/tests/wine/testhost" xUnit.MaxParallelThreads=2)
        seconds=1200
    fi
    [[ -z $NATIVE_COMMAND || ! $native_threads =~ \ $job=([0-9]+) ]] || settings+=("xUnit.MaxParallelThreads=${BASH_REMATCH[1]}")
    [[ $job != *.Exclusive ]] || settings+=(xUnit.ParallelizeTestCollections=false)
    # The longest simulations are jobs of one test. Profile-guided optimization pays off for them after about three minutes.
    [[ $job != Simulation.*.[0-9]* ]] || local -x DOTNET_TieredPGO=1
    timeout -k 10 "$seconds" dotnet test "$dll" ${filter:+--filter "$filter"} --results-directory "$results" \
        --logger "console;verbosity=minimal" --logger "trx;LogFileName=$job.trx" -- "${settings[@]}"
}

# count JOB DLL CODE: prints "PASSED FAILED SKIPPED". A job that is aborted or runs no test counts as one failure.
count() {
    local job=$1 dll=$2 code=$3 log=$results/$1.log passed failed skipped minimum=1
    [ "$code" -ne 77 ] || { echo 0 0 1; return; }
    [ "$code" -ne 0 ] || [ "$dll" != - ] || { echo 1 0 0; return; }
    read -r passed failed skipped < <(
        sed -nE 's/^(Passed|Failed|Skipped)! +- Failed: *([0-9]+), Passed: *([0-9]+), Skipped: *([0-9]+).*/\3 \2 \4/p' "$log"
        echo 0 0 0
    )
    # All of a project's exclusive or simulated tests can belong to a higher tier.
    [[ $job != *.Exclusive && $job != *.Simulated ]] || minimum=0
    if [ "$failed" -eq 0 ] && { [ "$code" -ne 0 ] || [ $((passed + skipped)) -lt $minimum ]; }; then
        failed=1
        case $code in
            0) echo "  Failed $job: it ran no test" ;;
            124) echo "  Failed $job: it exceeded its time limit" ;;
            137) echo "  Failed $job: it was killed, at its time limit or for lack of memory" ;;
            *) echo "  Failed $job: it exited with code $code" ;;
        esac >>"$log"
    fi
    echo "$passed $failed $skipped"
}

run_job() {
    local lane=$1 job=$2 needs=$3 dll=$4 filter=${*:5} log=$results/$2.log TIMEFORMAT='%0R %0U %0S' code wall user system counts
    rm -f "$results/$job.count"
    if [ -e "$results/builds/$needs.failed" ]; then
        { print_errors "$results/builds/$needs.log"; echo "  Failed $job: the $needs build failed; see $results/builds/$needs.log"; } >"$log"
        record "$job" 0 1 0 0 0
        return
    fi
    { time execute "$lane" "$job" "$dll" "$filter" >"$log" 2>&1 </dev/null 8>&-; } 2>"$results/$job.time"
    code=$?
    read -r wall user system < <(tail -n 1 "$results/$job.time")
    read -ra counts < <(count "$job" "$dll" $code)
    record "$job" "${counts[@]}" "$wall" $((user + system))
}

# Takes jobs from a lane's queue until it is empty. Several workers can share a queue.
work() {
    local queue=$results/$1.queue job
    while read -ra job < <({ flock 9; sed -n 1p "$queue"; sed -i 1d "$queue"; } 9>"$queue.lock"); do
        run_job "$1" "${job[@]}"
    done
}

# Lowers the priority of this subshell and of what it starts.
use_idle_time() {
    chrt --idle -p 0 $BASHPID 2>/dev/null || renice -n 19 -p $BASHPID >/dev/null
    # The simulations allocate much and keep little. The value is hexadecimal.
    export DOTNET_GCgen0size=2000000
}

fill_queues() {
    local lane job rest
    for lane in early timed cpu; do : >"$results/$lane.queue"; done
    while read -r lane job rest; do
        if has_passed "$job"; then say "$job has already passed"; else echo "$job $rest" >>"$results/$lane.queue"; fi
    done <"$results/plan"
}

stop_children() {
    local child
    for child in $(pgrep -P "$1"); do
        kill -STOP "$child" # so that it starts no further job
        stop_children "$child"
        kill "$child"
        kill -CONT "$child"
    done 2>/dev/null
}

# The timed lane waits for the native compiler, so its priority is between those of the early and the cpu jobs.
run_jobs() {
    local compiler
    export NATIVE_COMMAND=
    rm -f "$native_command"
    (renice -n 19 -p $BASHPID >/dev/null; build_if_needed native) &
    compiler=$!
    build_if_needed mutants releases wine
    say testing
    (use_idle_time; work cpu) &
    (use_idle_time; work cpu) &
    work early &
    wait $! $compiler
    [ ! -x "$native_command" ] || NATIVE_COMMAND=$native_command
    work timed &
    wait
}
