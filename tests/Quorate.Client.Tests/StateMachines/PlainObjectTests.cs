using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Serialization;
using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

public class PlainObjectTests : MachineTest
{
    [Fact]
    public async Task In_a_test_the_state_is_encoded_and_decoded_after_every_command()
    {
        var machine = await OpenAsync<Tagging>();
        await machine.ExecuteAsync(new Close("a"));
        Assert.False(machine.QueryLocal(state => state.Tags == Tagging.Usual));
    }

    [Fact]
    public async Task In_a_test_the_command_that_makes_the_state_unstorable_is_reported_and_fails_under_the_strict_level()
    {
        await (await OpenAsync<Book>()).ExecuteAsync(new Close("a"));
        Assert.Contains("comparer", Assert.Single(Client.Context.Problems));

        await using var strict = QuorateInMemory.Start(o => o.ConfigureClient = c => c.Strict = QuorateStrictLevel.V0_5);
        var book = await strict.OpenStateMachineAsync<Book>("book");
        Assert.Contains("comparer", (await Assert.ThrowsAsync<QuorateException>(() => book.ExecuteAsync(new Close("a")))).Message);
    }

    [Fact]
    public async Task A_query_runs_in_the_culture_of_the_commands()
    {
        var machine = await OpenAsync<Pricing>();
        await machine.ExecuteAsync(new Close("a"));
        var commas = CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NumberDecimalSeparator = "," } };
        Assert.True(machine.QueryLocal(state => state.Has(1.5m)));
        Assert.Equal([true], machine.QueryLocal(state => Enumerable.Repeat(1.5m, 1).Select(state.Has)));
        Assert.Same(commas, CultureInfo.CurrentCulture);
    }

    [Theory]
    [InlineData(typeof(Holding<Level>), null, false)]
    [InlineData(typeof(Holding<Price>), null, false)]
    [InlineData(typeof(Holding<Option<int>>), "Option`1.None", true)]
    [InlineData(typeof(Holding<Entry>), "Cache.Entries", false)]
    [InlineData(typeof(Holding<User>), "User.Password", false)]
    public void Only_a_certain_hazard_is_refused(Type machine, string? cause, bool isCertain)
    {
        var hazards = new MachineClass(machine).Hazards;
        Assert.Equal(cause is null ? [] : [(true, isCertain)], hazards.Select(one => (one.Text.Contains(cause!), one.IsCertain)));
    }

    [Theory]
    [InlineData(typeof(Independent), 0)]
    [InlineData(typeof(Owning), 0)]
    [InlineData(typeof(OwningWithParameter), 1)]
    [InlineData(typeof(Capturing), 1)]
    public void A_new_field_is_reported_only_if_it_reaches_a_discarded_object(Type type, int count)
    {
        var hazards = new List<Hazard>();
        new Codecs(type.Assembly, acceptsViews: false).Get(type, "state").Decode("""{"items":[1]}"""u8, hazards.Add);
        Assert.Equal(count, hazards.Count);
    }

    private sealed class Tagging
    {
        public static List<string> Usual { get; } = ["a"];

        public List<string>? Tags { get; private set; }

        public bool Apply(Close close) => (Tags = Usual).Contains(close.Account);
    }

    private sealed class Book
    {
        private SortedSet<int>? _bids;

        public bool Apply(Close close) => (_bids ??= new(Comparer<int>.Create((a, b) => b - a))).Add(close.Account.Length);
    }

    private sealed class Pricing
    {
        private readonly HashSet<string> _prices = [];

        public bool Has(decimal price) => _prices.Contains(price.ToString(CultureInfo.CurrentCulture));

        public bool Apply(Close close) => _prices.Add((close.Account.Length + 0.5m).ToString(CultureInfo.CurrentCulture));
    }

    private sealed class Holding<T>
    {
        public T? Value { get; set; }

        public bool Apply(Close close) => Value is null && close.Account is [];
    }

    private sealed class Level
    {
        public static readonly Level High = new();
        public static readonly Level[] All = [High];

        private Level() { }
    }

    private sealed record Price(decimal Amount, Level Level, (int, string)? Note)
    {
        public static Price Zero { get; } = new(0, Level.High, null);
    }

    private sealed record Option<T>(T[] Values)
    {
        public static Option<T> None { get; } = new([]);
    }

    private sealed class Entry;

    private static class Cache
    {
        public static Dictionary<string, List<Entry>> Entries { get; } = [];
    }

    private sealed record User([property: JsonIgnore] string Password);

    private sealed class Independent
    {
        public ImmutableList<int> Items { get; } = [];

        public ImmutableList<int> Added { get; } = [];
    }

    private sealed class Owning
    {
        public Owning() => Added = this;

        public List<int> Items { get; } = [];

        public Owning Added { get; }
    }

    private sealed class OwningWithParameter
    {
        public OwningWithParameter(List<int> items) => (Items, Added) = (items, this);

        public List<int> Items { get; }

        public OwningWithParameter Added { get; }
    }

    private sealed class Capturing
    {
        public Capturing() =>
            Added = [
                [Items],
            ];

        public List<int> Items { get; } = [];

        public List<List<int>[]> Added { get; }
    }
}
