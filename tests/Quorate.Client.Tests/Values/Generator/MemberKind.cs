namespace Quorate.TestKit.Values;

/// <summary>Describes a type that a generated member can have, as C# source.</summary>
/// <param name="Name">The name in reports.</param>
/// <param name="Type">The declared type.</param>
/// <param name="Value">An expression that creates a value. <c>#</c> stands for a drawn number from 1 to 99.</param>
/// <param name="Observation">An expression with all that a program can see of the value <c>x</c>.</param>
/// <param name="Declarations">The types that the expressions need.</param>
internal sealed record MemberKind(string Name, string Type, string Value, string Observation = "x", string Declarations = "")
{
    private const string Items = "string.Join(',', x)";
    private const string Address = "public sealed record Address(string City, int Zip);";
    private const string Status = "public sealed class Status(string name) { public string Name { get; } = name; }";
    private const string Node = "public sealed class Node { public int Number; public Node? Next; public List<Node> Links = []; }";

    public static MemberKind Number { get; } = new("int", "int", "#");

    public static MemberKind Text { get; } = new("string", "string", "\"text #\"");

    public static MemberKind Numbers { get; } = new("list", "List<int>", "[#, 100, #]", Items);

    public static MemberKind Color { get; } = new("enum", "Color", "Color.Green", "x", "public enum Color { Red, Green, Blue }");

    public static MemberKind ColorWithInsertedValue { get; } = Color with { Declarations = "public enum Color { Red, Pink, Green, Blue }" };

    /// <summary>Gets the kind that a constructor creates from a list of the same object.</summary>
    public static MemberKind View { get; } =
        new("view", "Report", "", "x.Sum", "public sealed class Report(List<int> items) { public int Sum => items.Sum(); }");

    public static MemberKind NoText { get; } = new("null string", "string?", "null") { IsEmpty = true };

    public static MemberKind NoNumber { get; } = new("null int", "int?", "null") { IsEmpty = true };

    public static MemberKind LargeNumber { get; } = new("long", "long", "#L << 40");

    /// <summary>Gets the kinds that JSON holds completely.</summary>
    public static MemberKind[] PlainData { get; } =
    [
        Number,
        Text,
        Numbers,
        Color,
        NoText,
        NoNumber,
        LargeNumber,
        new("zero", "int", "0") { IsEmpty = true },
        new("empty list", "List<int>", "[]", Items) { IsEmpty = true },
        new("bool", "bool", "true"),
        new("decimal", "decimal", "#.25m"),
        new("guid", "Guid", "new Guid(#, 0, 0, new byte[8])"),
        new("time", "DateTime", "new DateTime(2000 + #, 1, 2, 3, 4, 5, DateTimeKind.Utc)", "x.ToString(\"O\")"),
        new("dictionary", "Dictionary<string, int>", "new() { [\"a\"] = #, [\"B\"] = 2 }", Items),
        new("record", "Address", "new(\"Oslo\", #)", "x", Address),
        new("list of records", "List<Address>", "[new(\"Oslo\", #), new(\"Rome\", 2)]", Items, Address),
        new(
            "derived type",
            "Shape",
            "new Circle(#)",
            "x",
            "[JsonDerivedType(typeof(Circle), \"circle\")] public abstract record Shape; public sealed record Circle(int Radius) : Shape;"
        ),
    ];

    /// <summary>Gets the kinds whose behavior depends on more than their public properties.</summary>
    public static MemberKind[] Objects { get; } =
    [
        new("private field", "Id", "new(#)", "x", "public readonly struct Id(int n) { public override string ToString() => $\"id {n}\"; }"),
        new(
            "static in its own type",
            "Level",
            "Level.High",
            "x == Level.High",
            "public sealed class Level { public static readonly Level High = new(); }"
        ),
        new(
            "static record with a list",
            "Plan",
            "Plan.Pro",
            "x == Plan.Pro",
            "public sealed record Plan(string Name, List<string> Features) { public static readonly Plan Pro = new(\"pro\", [\"sso\"]); }"
        ),
        new(
            "static record with a value",
            "Money",
            "Money.One",
            "x == Money.One",
            "public sealed record Money(decimal Amount) { public static Money One { get; } = new(1); }"
        ),
        new(
            "static in another class",
            "Status",
            "Statuses.Open",
            "x == Statuses.Open",
            Status + "\npublic static class Statuses { public static readonly Status Open = new(\"open\"); }"
        ),
        new(
            "static in an array",
            "Status",
            "Stages.All[1]",
            "Array.IndexOf(Stages.All, x)",
            Status + "\npublic static class Stages { public static readonly Status[] All = [new(\"new\"), new(\"done\")]; }"
        ),
        new(
            "static of a derived type",
            "Rule",
            "Rule.Any",
            "x == Rule.Any",
            "public abstract class Rule { public static readonly Rule Any = new AnyRule(); private sealed class AnyRule : Rule; }"
        ),
        new(
            "inline array",
            "Board",
            "Board.Of(#)",
            "x[0] + \",\" + x[4]",
            "[InlineArray(9)] public struct Board { int _cell; public static Board Of(int n) { Board b = new(); b[0] = b[4] = n; return b; } }"
        ),
        new(
            "fixed buffer",
            "Digits",
            "new(#)",
            "x",
            "public unsafe struct Digits { fixed int _all[4]; public Digits(int n) => _all[3] = n; public override string ToString() => $\"{_all[3]}\"; }"
        ),
        new("string comparer", "HashSet<string>", "new(StringComparer.OrdinalIgnoreCase) { \"a#\" }", "x.Contains(x.First().ToUpper())"),
        new(
            "comparer class",
            "SortedSet<int>",
            "new(new Descending()) { #, 100 }",
            Items,
            "public sealed class Descending : IComparer<int> { public int Compare(int a, int b) => b - a; }"
        ),
        new("comparer function", "SortedSet<int>", "new(Comparer<int>.Create((a, b) => b - a)) { #, 100 }", Items),
        new(
            "cycle",
            "Node",
            "Ring.Of(#)",
            "(x.Number, x.Next!.Next == x)",
            Node
                + "\nstatic class Ring { public static Node Of(int n) { Node a = new() { Number = n }; a.Next = new() { Next = a }; return a; } }"
        ),
        new("shared object", "List<Node>", "[.. Enumerable.Repeat(new Node { Number = # }, 2)]", "(x[1].Number, x[0] == x[1])", Node),
        new(
            "cycle through an array",
            "Peer[]",
            "Peer.Group(#)",
            "(x.Length, x[0].All == x)",
            "public sealed class Peer { public Peer[]? All; public static Peer[] Group(int n) { var all = new Peer[n]; Array.Fill(all, new Peer { All = all }); return all; } }"
        ),
        new(
            "long chain",
            "Node",
            "Enumerable.Range(0, 3000 + #).Aggregate(new Node(), (next, n) => new Node { Number = n, Next = next })",
            "Chain.Sum(x)",
            Node
                + "\nstatic class Chain { public static int Sum(Node? x) { int sum = 0; for (; x != null; x = x.Next) sum += x.Number; return sum; } }"
        ),
        new(
            "dense graph",
            "List<Node>",
            "Graph.Of(#)",
            "x.Sum(node => node.Number * node.Links.Sum(link => x[link.Number] == link ? link.Number : -1L))",
            Node
                + "\nstatic class Graph { public static List<Node> Of(int seed) { Random random = new(seed); "
                + "var all = Enumerable.Range(0, 1000).Select(n => new Node { Number = n }).ToList(); "
                + "foreach (var node in all) for (int i = 0; i < 3; i++) node.Links.Add(all[random.Next(1000)]); return all; } }"
        ),
        new("rectangular array", "int[,]", "new int[,] { { 1, 2, 3 }, { 4, 5, # } }", "(x.GetLength(0), x[0, 1], x[1, 2])"),
        new("ordered dictionary", "OrderedDictionary<string, int>", "new() { [\"b\"] = #, [\"a\"] = 2 }", Items),
        new(
            "ignored cache",
            "Totals",
            "new() { Items = [#, 2] }",
            "x.Sum()",
            "public sealed class Totals { [JsonIgnore] int? _sum; public List<int> Items { get; set; } = []; public int Sum() => _sum ??= Items.Sum(); }"
        ),
    ];

    /// <summary>Gets the changes of a member's type. Each new type has the same observation if it can hold the value.</summary>
    public static (MemberKind From, MemberKind To)[] Retypings { get; } =
    [
        (Number, LargeNumber),
        (Number, Text),
        (Number, NoNumber),
        (Number, new("decimal", "decimal", "")),
        (Number, new("record", "Address", "", "x", Address)),
        (LargeNumber, Number),
        (Text, Number),
        (Text, Color),
        (NoNumber, Number),
        (NoText, Text),
        (Numbers, new("array", "int[]", "", Items)),
        (Numbers, new("list of longs", "List<long>", "", Items)),
        (Numbers, new("set", "HashSet<int>", "", Items)),
    ];

    /// <summary>Gets whether the value is null, zero or an empty collection.</summary>
    public bool IsEmpty { get; private init; }
}
