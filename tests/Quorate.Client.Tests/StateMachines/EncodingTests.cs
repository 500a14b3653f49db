using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

public class EncodingTests
{
    [Fact]
    public void The_stored_form_never_changes()
    {
        var node = new Node { Shape = new Circle(0.5), Status = Status.Open };
        node.Next = node;
        var value = new Dictionary<string, Node>(StringComparer.OrdinalIgnoreCase) { ["a"] = node };
        Assert.Equal(
            """[{"$":"OrdinalIgnoreCase"},{"key":"a","value":{"next":47,"shape":{"$Circle":{"radius":"0.5"}},"status":"open"}}]""",
            Encoding.UTF8.GetString(CodecOf(value.GetType()).Encode(value).Span)
        );
        var copy = Copy(value)["A"];
        Assert.Same(copy, copy.Next);
        Assert.Same(Status.Open, copy.Status);
        Assert.Equal(node.Shape, copy.Shape);
    }

    [Fact]
    public void Scalars_keep_their_values()
    {
        var values = (
            "a\n\ud800",
            "😀",
            '\udc00',
            double.NaN,
            0.1f,
            1.50m,
            DayOfWeek.Friday,
            (int?)null,
            (long?)3,
            Guid.NewGuid(),
            TimeSpan.MinValue
        );
        Assert.Equal(values, Copy(values));
        Assert.All(Enum.GetValues<DateTimeKind>(), kind =>
            Assert.Equal((12345, kind), Copy(new DateTime(12345, kind)) is var t ? (t.Ticks, t.Kind) : default)
        );
    }

    [Fact]
    public void Collections_keep_their_type_order_and_comparer()
    {
        int[] items = [3, 1, 2];
        IEnumerable<int>[] all =
        [
            items,
            items.ToList(),
            items.ToHashSet(),
            new Queue<int>(items),
            new Stack<int>(items),
            new LinkedList<int>(items),
            new SortedSet<int>(items, new Descending()),
            items.ToImmutableArray(),
            items.ToImmutableList(),
        ];
        Assert.Equal(all.Select(one => (one.GetType(), string.Concat(one))), Copy(all).Select(one => (one.GetType(), string.Concat(one))));
        var queue = new PriorityQueue<int, int>(Enumerable.Range(0, 50).Select(i => (i, i % 3)), new Descending());
        var copy = Copy(queue);
        while (queue.Count > 0)
            Assert.Equal(queue.Dequeue(), copy.Dequeue());
        Assert.Equal(
            [1, 2],
            Copy<IReadOnlyList<byte[]>>([
                [1, 2],
            ])[0]
        );
        Assert.Equal(StringComparer.InvariantCulture, Copy(new SortedDictionary<string, int>()).Comparer);
        Assert.Throws<NotSupportedException>(() => Copy(new SortedSet<int>(Comparer<int>.Create((a, b) => b - a))));
        Assert.Throws<NotSupportedException>(() => Copy<IReadOnlyList<int>>(items.AsReadOnly()));
    }

    [Fact]
    public void A_state_has_any_depth_and_a_command_at_most_1000_levels()
    {
        Assert.NotNull(Copy(ChainOf(100_000)).Next);
        var linking = new MachineClass(typeof(Linking));
        linking.Encode(new Link(ChainOf(998)));
        Assert.Throws<NotSupportedException>(() => linking.Encode(new Link(ChainOf(999))));

        static Node ChainOf(int length) => Enumerable.Range(1, length - 1).Aggregate(new Node(), (next, _) => new Node { Next = next });
    }

    [Fact]
    public void Rectangular_arrays_and_ordered_dictionaries_are_stored_and_add_no_type_tag()
    {
        char[,] board =
        {
            { 'a', 'b', 'c' },
            { 'd', 'e', 'f' },
        };
        Assert.Equal("""[2,3,"a","b","c","d","e","f"]""", Encoding.UTF8.GetString(CodecOf(typeof(char[,])).Encode(board).Span));
        Assert.Equal(board, Copy(board));
        Assert.Equal(3, Copy(new int[0, 3]).GetLength(1));
        Assert.Equal(1, Copy(new OrderedDictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["b"] = 0, ["a"] = 0 }).IndexOf("A"));
        Assert.DoesNotContain("Ordered", MemberNames.ReadableBy(CodecOf(typeof(IDictionary<int, int>)), withValues: false));
    }

    [Fact]
    public void A_stored_field_is_dropped_only_if_it_is_empty()
    {
        Assert.Equal(new Renamed(1), CodecOf(typeof(Renamed)).Decode("""{"a":null,"b":0,"c":[],"d":[{"$":"Ordinal"}],"old":1}"""u8));
        Assert.Throws<JsonException>(() => CodecOf(typeof(Renamed)).Decode("""{"d":[{"$":"Ordinal"},"x"],"old":1}"""u8));
        Assert.Throws<JsonException>(() => CodecOf(typeof(Renamed)).Decode("""{"c":[]}"""u8));
        Assert.Contains("no field \"b\"", Assert.Throws<JsonException>(() => CodecOf(typeof(Renamed)).Decode("""{"b":2}"""u8)).Message);
    }

    [Fact]
    public void A_new_field_has_its_initial_value_in_a_type_without_a_parameterless_constructor()
    {
        var account = (Account)CodecOf(typeof(Account)).Decode("""{"name":"ada"}"""u8)!;
        Assert.Equal(("ada", 500, "ADA"), (account.Name, account.Limit, Assert.Single(account.Aliases)));
        Assert.Contains("parameterless", Assert.Throws<JsonException>(() => CodecOf(typeof(Account)).Decode("{}"u8)).Message);
    }

    [Fact]
    public void A_renamed_field_whose_value_is_zero_does_not_return_to_its_initial_value() =>
        Assert.Contains(
            "no field \"credit\"",
            Assert.Throws<JsonException>(() => CodecOf(typeof(Account)).Decode("""{"aliases":[],"credit":0,"name":"ada"}"""u8)).Message
        );

    [Theory, InlineData("0", true), InlineData("false", true), InlineData("\"0\"", true), InlineData("null", false)]
    public void A_renamed_field_that_would_become_null_is_reported(string stored, bool isReported)
    {
        List<Hazard> hazards = [];
        CodecOf(typeof(Optional)).Decode(System.Text.Encoding.UTF8.GetBytes($"{{\"old\":{stored}}}"), hazards.Add);
        Assert.Equal(isReported, hazards.Exists(static one => one.Text.Contains("[JsonPropertyName(\"old\")]")));
    }

    [Fact]
    public void Stored_bytes_or_items_are_not_read_as_a_string() =>
        Assert.All(
            [CodecOf(typeof(byte[])).Encode("text"u8.ToArray()), CodecOf(typeof(string[])).Encode((string[])["anna"])],
            static stored => Assert.Throws<JsonException>(() => CodecOf(typeof(string)).Decode(stored.Span))
        );

    [Theory, InlineData("null"), InlineData("{\"$a\":\n[1]}")]
    public void A_json_element_keeps_its_value(string json) =>
        Assert.Equal(json, Copy(JsonSerializer.Deserialize<JsonElement>(json)).GetRawText());

    [Theory]
    [InlineData(typeof(Dispatching), "Add a method Apply(Close)")]
    [InlineData(typeof(Holding<ConcurrentDictionary<string, int>>), "field \"value\"")]
    [InlineData(typeof(Holding<List<object>>), "System.Object")]
    [InlineData(typeof(Holding<Action>), "WaitUntilAsync")]
    [InlineData(typeof(Holding<QuorateClient>), "field \"value\"")]
    [InlineData(typeof(Node), "has no commands")]
    [InlineData(typeof(Numbered), "Two new instances")]
    [InlineData(typeof(Asynchronous), "must be synchronous")]
    public void A_class_that_cannot_be_replicated_is_refused(Type type, string reason) =>
        Assert.Contains(reason, Assert.Throws<NotSupportedException>(() => new MachineClass(type)).Message);

    private static Codec CodecOf(Type type) => new Codecs(typeof(EncodingTests).Assembly, acceptsViews: false).Get(type, "state");

    private static T Copy<T>(T value)
    {
        var codec = CodecOf(typeof(T));
        var copy = (T)codec.Decode(codec.Encode(value).Span)!;
        Assert.Equal(codec.Encode(value).ToArray(), codec.Encode(copy).ToArray());
        return copy;
    }

    private sealed record Optional(int? Limit, bool? Consent, string? Pin);

    private abstract record Shape;

    private sealed record Circle(double Radius) : Shape;

    private sealed record Renamed([property: JsonPropertyName("old")] int New);

    private sealed record Account(string Name, int Limit = 500)
    {
        public List<string> Aliases { get; } = [Name.ToUpperInvariant()];
    }

    private sealed class Dispatching
    {
        private readonly HashSet<string> _accounts = [];

        public bool Apply(IStateMachineCommand command) => command is Close close && IsValid(close) && _accounts.Remove(close.Account);

        private bool IsValid(Close close) => _accounts.Contains(close.Account);
    }

    private sealed class Status
    {
        public static Status Open { get; } = new();
    }

    private sealed class Node
    {
        public Status? Status { get; init; }
        public Shape? Shape { get; init; }
        public Node? Next { get; set; }
    }

    private sealed record Link(Node First) : IStateMachineCommand;

    private sealed class Linking
    {
        public Node? First { get; private set; }

        public void Apply(Link link) => First = link.First;
    }

    private sealed class Descending : IComparer<int>
    {
        public int Compare(int x, int y) => y.CompareTo(x);
    }

    private sealed class Holding<T>
    {
        public T? Value { get; set; }
    }

    private sealed class Numbered
    {
        private static int s_next;
        private readonly int _number = s_next++;

        public bool Apply(Close close) => close.Account.Length == _number;
    }

    private sealed class Asynchronous
    {
        public Task<bool> Apply(Close close) => Task.FromResult(close.Account is []);
    }
}
