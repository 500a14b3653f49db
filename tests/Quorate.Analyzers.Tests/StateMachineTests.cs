namespace Quorate.Analyzers.Tests;

public class StateMachineTests
{
    private const string Command = "record Add(string Key) : IStateMachineCommand;";

    [Theory]
    [InlineData("303", "=> _n = DateTime.Now.Ticks;")]
    [InlineData("303", "=> _n += new Random().Next();")]
    [InlineData("303", "=> _n = add.Key.GetHashCode();")]
    [InlineData("303", "=> _all[add.Key] = TimeProvider.System.GetUtcNow();")]
    [InlineData("303", "{ var id = Guid.NewGuid(); _all.Add(add.Key, id); }")]
    [InlineData("303", "{ if (Random.Shared.Next() > 5) return; _n++; }")]
    [InlineData("303", "=> Touch(); void Touch() => _n = Environment.TickCount64;")]
    [InlineData("303", "{ } Guid _id = Guid.NewGuid();")]
    [InlineData("303", "{ } DateTime Created { get; } = DateTime.UtcNow;")]
    [InlineData("303", "{ } public A() => _n = DateTime.Today.Day;")]
    [InlineData("304", "{ _n++; Console.WriteLine(DateTime.Now); }")]
    [InlineData("304", "=> s_last = DateTime.Now; static DateTime s_last;")]
    [InlineData("", "=> _n = new Random(7).Next() + nameof(DateTime.Now).Length;")]
    [InlineData("", "{ } public bool IsOverdue => _n < DateTime.UtcNow.Ticks;")]
    [InlineData("", "{ } public static Add Create() => new(Guid.NewGuid().ToString());")]
    public Task A_nondeterministic_value_is_a_warning_only_if_it_reaches_the_state(string rules, string code) =>
        Snippet.AssertAsync(
            rules,
            $"{Command} class A {{ long _n; Dictionary<string, object> _all = new(); public void Apply(Add add) {code} }}"
        );

    [Theory]
    [InlineData("303", "void Handle(Add add, StateMachineContext context)")]
    [InlineData("304", "void Handle(Add add)")]
    [InlineData("", "async Task SendAsync(Add add)")]
    [InlineData("", "void Apply(string change)")]
    public Task A_state_machine_is_recognized_by_its_methods(string rules, string method) =>
        Snippet.AssertAsync(rules, $"{Command} class A {{ DateTime _last; public {method} => _last = DateTime.Now; }}");

    [Theory]
    [InlineData("103", """await quorate.TransactAsync(async (tx, ct) => await machine.ExecuteAsync(new Add("a"), ct));""")]
    [InlineData("", """await machine.ExecuteAsync(new Add(await machine.QueryAsync(a => "a")));""")]
    public Task A_command_is_not_part_of_a_transaction(string rules, string code) =>
        Snippet.AssertAsync(
            rules,
            $"QuorateStateMachine<A> machine = null; {code} {Command} class A {{ public void Apply(Add add) {{ }} }}"
        );
}
