# shellcheck shell=bash
# The part of ./test that selects the projects and divides their tests into jobs.
#
# Each job has one of three lanes:
#   timed   It uses processes, sockets or real clocks, and mostly waits. These jobs run one after another, and determine a run's time.
#   early   It is like a timed job, but hardly uses the command. These jobs run first, while the native command is compiled.
#   cpu     It only computes. Two of these jobs run beside the timed one, and get the processor time that it leaves idle.
# Within a job, a few test classes run at once. Tests with the trait Category=Exclusive form a timed job that runs one test at a time.
# Tests with the trait Category=Simulated form a cpu job. The quick tier runs neither kind.

# The projects in the early and cpu lanes. All others are timed.
early_projects=" AspNetCore Client DistributedLock FiveBugs Quorate Report Storage Transport WebService "
cpu_projects=" Analyzers Growth Kernel Lessons Packages Primitives Protocols Runtime Simulation Style Typed ZooKeeper "
# The quick tier runs these projects only if its words name them. Each would add much to its build or its run.
named_projects=" AspNetCore Cli DistributedLock Growth Release "
# These start first, so that no long job starts when the other lane is about to finish.
longest_first=(Simulation Packages)
# The projects that start so many processes that the native command pays off, and how many classes then run at once.
native_threads=" Browser=4 Cli=6 Contract=8 Integrations=4 Interop=5 "
# The projects that need a build of an earlier release. None of their quick tests does.
release_projects=" AspNetCore Packages Upgrade "
# The projects whose tests also run on .NET for Windows, under Wine (tests/wine).
declare -A wine_projects=([quick]="" [all]=" Smoke " [full]=" Smoke Storage Transport Client ")
# In --full, each class of these projects is a job of its own, so that an interrupted run loses little.
divided_projects=" Interop Simulation "
# These classes of those projects take so long that each of their tests is a job.
divided_classes=" ChaosTests GroupSimulationTests QueueSimulationTests TypedSimulationTests "

# tests/Quorate.Storage.Tests has the name Storage, and tests/Quorate.Tests has the name Quorate.
name_of() {
    local name=${1##*/}
    name=${name%.Tests}
    echo "${name#Quorate.}"
}

uses_trait() { grep -rqsE --include='*.cs' --exclude-dir=obj "Trait\(\"$2\", \"$3\"\)" "$1"; }

is_selected() { [[ " ${projects[*]} " == *[./]$1.Tests\ * ]]; }

matches_words() {
    local word
    for word in "${words[@]}"; do
        [[ ${1##*/} != *"$word"* ]] || return 0
    done
    [ ${#words[@]} -eq 0 ]
}

# Net8 gets its trait from a file of Contract.
is_slow() { [[ $1 == *.Net8.Tests ]] || grep -qs 'AssemblyTrait("Tier", "Slow")' "$1"/*.cs; }

is_in_tier() {
    [ "$tier" = quick ] || return 0
    ! is_slow "$1" && { [ ${#words[@]} -gt 0 ] || [[ $named_projects != *" $(name_of "$1") "* ]]; }
}

list_projects() {
    { printf 'tests/Quorate.%s.Tests\n' "${longest_first[@]}"; printf '%s\n' tests/*.Tests samples/*.Tests; } | awk '!seen[$0]++'
}

list_names() {
    local project
    for project in $(list_projects); do name_of "$project"; done
}

select_projects() {
    local project word
    for word in "${words[@]}"; do
        list_projects | sed 's|.*/||' | grep -qF -- "$word" && continue
        echo "./test: no test project has \"$word\" in its name. The projects are: $(list_names | sort | xargs)" >&2
        exit 2
    done
    projects=()
    for project in $(list_projects); do
        ! { [ -e "$project/${project##*/}.csproj" ] && matches_words "$project" && is_in_tier "$project"; } || projects+=("$project")
    done
    [ ${#projects[@]} -gt 0 ] || abort "The quick tier has no tests in these projects. Use: ./test --all ${words[*]}"
}

# plan_tests LANE JOB BUILD DLL: prints a job for each test name in the input.
plan_tests() {
    local test number=0
    LC_ALL=C sort | sed 's/[()]/\\&/g' | while read -r test; do
        echo "$1 $2.$((++number)) $3 $4 DisplayName=$test"
    done
}

# plan_classes LANE NAME BUILD DLL: prints the jobs of a divided project.
plan_classes() {
    local lane=$1 name=$2 needs=$3 dll=$4 tests class
    tests=$(dotnet test "$dll" --list-tests | sed -n 's/^    //p')
    [ -n "$tests" ] || echo "$lane $name $needs $dll"
    for class in $(sed -E 's/\.[^.(]+(\(.*)?$//' <<<"$tests" | LC_ALL=C sort -u); do
        if [[ $divided_classes == *" ${class##*.} "* ]]; then
            grep -F "$class." <<<"$tests" | plan_tests "$lane" "$name.${class#*.Tests.}" "$needs" "$dll"
        else
            echo "$lane $name.${class#*.Tests.} $needs $dll FullyQualifiedName~$class."
        fi
    done
}

uses_wine() { [[ ${wine_projects[$tier]} == *" $(name_of "$1") "* ]]; }

# plan_wine PROJECT NAME: prints the jobs that run a project under Wine. They leave repetition to Linux.
plan_wine() {
    local dll=.build/windows/${1##*/}/${1##*/}.dll filter='Tier!=Full&Platform!=Linux&Platform!=NotWine'
    ! uses_trait "$1" Category Exclusive || echo "timed $2.Wine.Exclusive wine $dll $filter&Category=Exclusive"
    echo "timed $2.Wine wine $dll $filter&Category!=Exclusive"
}

# Prints one line per job: LANE JOB BUILD DLL [FILTER]. BUILD is the further build that the job needs, or "-".
plan_project() {
    local project=$1 name lane=timed needs=- dll filter rest
    name=$(name_of "$project")
    dll=$project/bin/Release/net11.0/${project##*/}.dll
    [ "$name" != Net8 ] || dll=${dll/net11.0/net8.0}
    [[ $early_projects != *" $name "* ]] || lane=early
    [[ $cpu_projects != *" $name "* ]] || lane=cpu
    [[ $tier != all || $native_threads != *" $name="* ]] || needs=native
    [[ $tier == quick || $release_projects != *" $name "* ]] || needs=releases
    case $tier in
        quick) filter='Tier!=Slow&Tier!=Full&' ;;
        all) filter='Tier!=Full&' ;;
        full) filter= ;;
    esac
    ! uses_trait "$project" Platform Windows || filter+='Platform!=Windows&'
    rest=$filter
    if [ "$tier" = full ] && [[ $divided_projects == *" $name "* ]]; then
        plan_classes $lane "$name" $needs "$dll"
    else
        if uses_trait "$project" Category Simulated; then
            [ "$tier" = quick ] || echo "cpu $name.Simulated - $dll ${rest}Category=Simulated"
            rest+='Category!=Simulated&'
        fi
        if uses_trait "$project" Category Exclusive; then
            [ "$tier" = quick ] || echo "${lane/cpu/timed} $name.Exclusive $needs $dll ${rest}Category=Exclusive"
            rest+='Category!=Exclusive&'
        fi
        echo "$lane $name $needs $dll ${rest%&}"
    fi
    if $mutants && uses_trait "$project" Category Mutants; then
        echo "$lane $name.Mutants mutants ${dll/bin/bin/mutants} ${filter}Category=Mutants"
    fi
    ! uses_wine "$project" || plan_wine "$project" "$name"
}

# Writes the jobs of this run to $results/plan.
plan_jobs() {
    local project
    {
        for project in "${projects[@]}"; do plan_project "$project"; done
        if [ "$tier" != quick ] && is_selected Style; then printf 'cpu %s - -\n' Format Workflow; fi
        if [ "$tier" = full ] && is_selected Docs; then echo 'cpu Site - -'; fi
    } | awk -v part="$part" -v parts="$parts" '(NR - 1) % parts == part - 1' >"$results/plan"
}
