using Quorate.Client.StateMachines;
using Quorate.TestKit.Values;

namespace Quorate.Client.Tests.Values;

/// <summary>Requires that a state or a command behaves as a plain object in the next release, or that a report names the cause.</summary>
[Trait("Tier", "Slow")]
[Trait("Platform", "NotWine")] // its many state machines saturate Wine's server process
public sealed class MachineValueSearch(MemberFixture member) : IClassFixture<MemberFixture>
{
    private const string Machines = """
        public sealed record Fill : IStateMachineCommand;
        public sealed record Put(Value Value) : IStateMachineCommand;
        [StateMachineVersion(RELEASE)]
        public sealed class Holder
        {
            private Value? _value;
            public void Apply(Fill fill) => _value = Value.Create();
            public override string ToString() => _value!.Observe();
        }
        [StateMachineVersion(RELEASE)]
        public sealed class Receiver
        {
            private string _seen = "";
            public void Apply(Put put) => _seen = put.Value.Observe();
            public override string ToString() => _seen;
        }
        """;

    /// <summary>The kinds that may be reported, with the words that name the cause. All other kinds must simply work.</summary>
    private static readonly Dictionary<string, string> s_causes = new()
    {
        ["static record with a list"] = "Plan.Pro",
        ["static in another class"] = "Statuses.Open",
        ["static in an array"] = "Stages.All",
        ["inline array"] = "inline array",
        ["fixed buffer"] = "fixed-size buffer",
        ["comparer function"] = "comparer",
        ["cycle through an array"] = "array that its own items refer to",
        ["ignored cache"] = "JsonIgnore",
    };

    private static readonly Lazy<List<TypeChange>> s_changes = new(() =>
        TypeGenerator.Generate((int)Amounts.Seeds(90, 900), [.. MemberKind.PlainData, .. MemberKind.Objects], declarations: Machines)
    );

    [Fact]
    public void The_seeds_draw_every_kind() =>
        Assert.Empty(MemberKind.Objects.Except(s_changes.Value.SelectMany(change => change.Draft.Members).Select(one => one.Kind)));

    [Fact]
    public Task A_state_keeps_its_behavior_or_is_reported() =>
        SearchClients.JudgeAsync(member.Address, s_changes.Value, JudgeStateAsync<object, object>, type => Beside(type, "Holder"));

    [Fact]
    public Task A_command_keeps_its_behavior_or_is_reported() =>
        SearchClients.JudgeAsync(member.Address, s_changes.Value, JudgeCommandAsync<object, object>, type => Beside(type, "Receiver"));

    private static Type Beside(Type type, string name) => type.Assembly.GetType($"{type.Namespace}.{name}")!;

    private static IStateMachineCommand CommandOf(TypeChange change, string name, params object[] arguments) =>
        (IStateMachineCommand)Activator.CreateInstance(Beside(change.Before, name), arguments)!;

    private static Task JudgeStateAsync<TOld, TNew>(TypeChange change, LoggedClient logged)
        where TOld : class, new()
        where TNew : class, new() => JudgeAsync<TNew>(change, logged, isCommand: false, async name =>
        {
            await using var old = await logged.Client.OpenStateMachineAsync<TOld>(name);
            await old.ExecuteAsync(CommandOf(change, "Fill"));
            await old.CheckpointAsync();
        });

    /// <summary>Leaves a command in the log, as a copy does that is killed before its next snapshot.</summary>
    private static Task JudgeCommandAsync<TOld, TNew>(TypeChange change, LoggedClient logged)
        where TNew : class, new() => JudgeAsync<TNew>(change, logged, isCommand: true, name =>
        {
            var record = new MachineRecord(Guid.NewGuid(), 1, null);
            record.Commands.Add(new MachineClass(typeof(TOld)).Encode(CommandOf(change, "Put", change.CreateValue())).Bytes);
            return new MachineStore(logged.Client, name).Log.AppendAsync(record.ToBytes());
        });

    private static async Task JudgeAsync<TNew>(TypeChange change, LoggedClient logged, bool isCommand, Func<string, Task> store)
        where TNew : class, new()
    {
        string name = Guid.NewGuid().ToString("N");
        string? seen = null;
        var refusal = await Record.ExceptionAsync(async () =>
        {
            await store(name);
            await using var machine = await logged.Client.OpenStateMachineAsync<TNew>(name);
            seen = await machine.QueryAsync(state => state.ToString());
        });
        string reports = string.Join(' ', [refusal?.Message, .. await logged.WarningsAsync(LogEvent.ClientComponent)]).Trim();
        var draft = change.Draft;
        bool dropsData = change.Change == Change.Remove && !draft.Old!.Kind.IsEmpty;
        bool isPlain = seen == change.Expected && !dropsData;
        Assert.True(
            (isPlain && reports is "") || CausesOf(draft, isCommand).Any(reports.Names),
            $"Expected [{change.Expected}], saw [{seen}], reported [{reports}]"
        );
        Assert.True(isPlain || refusal is not null || !logged.IsStrict() || reports.Names("Stages.All"), $"Not refused: {reports}");
    }

    private static IEnumerable<string> CausesOf(TypeDraft draft, bool isCommand)
    {
        var kinds = draft.Members.Select(one => one.Kind.Name).ToList();
        foreach (string kind in kinds.Where(s_causes.ContainsKey))
            yield return s_causes[kind];
        if (isCommand && kinds.Exists(kind => kind is "long chain" or "dense graph"))
            yield return "levels deep";
        if (draft.Change is Change.Rename or Change.Retype || (draft.Change == Change.Remove && !draft.Old!.Kind.IsEmpty))
            yield return $"\"{draft.Old!.Name}\"";
        if (draft.Change == Change.AddView)
            yield return $"\"{draft.New!.Name}\"";
    }
}
