namespace Quorate.Style;

public class DeterminismTests
{
    [Fact, Trait("Tier", "Slow")]
    public void Only_exempt_places_use_clocks_randomness_threads_or_hash_order() =>
        Violations.AssertNone(Determinism.Check(Files.Sources("src")));

    [Theory]
    [InlineData("long X() => DateTime.UtcNow.Ticks;", "DateTime")]
    [InlineData("long X() => System.Diagnostics.Stopwatch.GetTimestamp();", "Stopwatch")]
    [InlineData("long X() => Environment.TickCount64;", "Environment.TickCount64")]
    [InlineData("int X() => new Random(1).Next();", "Random")]
    [InlineData("Random X() { Random r = new(7); return r; }", "Random")]
    [InlineData("Guid X() => Guid.NewGuid();", "Guid.NewGuid")]
    [InlineData("async void X() { await System.Threading.Tasks.Task.Yield(); }", "await")]
    [InlineData("void X() { lock (this) { } }", "lock")]
    [InlineData("int _x; void X() { System.Threading.Interlocked.Increment(ref _x); }", "Interlocked")]
    [InlineData("volatile int _x; int X() => _x;", "volatile")]
    [InlineData("void X() { new Thread(() => { }).Start(); }", "Thread")]
    [InlineData("static int s_x; int X() => s_x++;", "static mutable state")]
    [InlineData("static readonly List<int> s_x = []; int X() => s_x.Count;", "static mutable state")]
    [InlineData("static int X { get; set; }", "static mutable state")]
    [InlineData("byte[] X() => System.Buffers.ArrayPool<byte>.Shared.Rent(1);", "ArrayPool.Shared")]
    [InlineData("byte[] X() => GC.AllocateUninitializedArray<byte>(1);", "GC.AllocateUninitializedArray")]
    [InlineData("int X(string s) => s.GetHashCode();", "string.GetHashCode")]
    [InlineData("int X() => HashCode.Combine(1, 2);", "HashCode")]
    [InlineData("int X(Dictionary<int, int> d) { int n = 0; foreach (var p in d) n += p.Value; return n; }", "hash container")]
    [InlineData("int X(Dictionary<int, int> d) { int n = 0; foreach (var (k, v) in d) n += v; return n; }", "hash container")]
    [InlineData("int X(Dictionary<int, int> d) { int n = 0; foreach (int v in d.Values) n += v; return n; }", "hash container")]
    [InlineData("int X(HashSet<int> d) => d.First();", "hash container")]
    [InlineData("int X(HashSet<int> d) => d.OrderBy(v => v).First();", "hash container")]
    [InlineData("List<int> X(HashSet<int> d) => new(d);", "hash container")]
    [InlineData("int[] X(HashSet<int> d) => [.. d];", "hash container")]
    [InlineData("string X() => File.ReadAllText(\"x\");", "File")]
    [InlineData("List<HashSet<int>> _x = []; int X() { var y = _x[0]; return y.First(); }", "hash container")]
    [InlineData("record R(HashSet<int> Ids); int X(R r) => r.Ids.First();", "hash container")]
    [InlineData("HashSet<int> Y() => []; int X() => Y().First();", "hash container")]
    [InlineData("void Y(out HashSet<int> s) => s = []; int X() { Y(out var s); return s.First(); }", "hash container")]
    [InlineData("void Y(Action<HashSet<int>> f) { } void X() => Y(s => s.First());", "hash container")]
    [InlineData("int X(int[] a) => a.ToHashSet().First();", "hash container")]
    [InlineData("int X() => NoSuchDictionary.Value;", "cannot resolve")]
    public void Each_source_of_nondeterminism_is_reported(string member, string what)
    {
        var violations = Determinism.Check([
            new Source(
                "src/Core/Quorate.Protocols/Raft/Snippet.cs",
                "namespace Quorate.Protocols.Raft;\npublic class Snippet\n{\n    " + member + "\n}\n"
            ),
        ]);
        Assert.Contains(violations, b => b.What.Contains(what, StringComparison.Ordinal));
        Assert.All(violations, b => Assert.StartsWith("src/Core/Quorate.Protocols/Raft/Snippet.cs:4", b.Where));
    }

    [Theory]
    [InlineData("using Clock = System.DateTime; class A { long X() => Clock.UtcNow.Ticks; }")]
    [InlineData("using static System.DateTime; class A { object X() => UtcNow; }")]
    [InlineData("class A { long X() => B.Now.Ticks; }")]
    [InlineData("class A { int X() => NoSuchThing.Value; }")]
    public void An_indirect_or_unknown_name_hides_nothing(string text)
    {
        var exempt = new Source("src/Core/Quorate.Storage/FileSystem/B.cs", "class B { public static DateTime Now => DateTime.UtcNow; }");

        Assert.NotEmpty(Determinism.Check([new Source("src/Core/Quorate.Kernel/A.cs", text), exempt]));
    }

    [Theory]
    [InlineData("src/Core/Quorate.Storage/FileSystem/Snippet.cs")]
    [InlineData("src/Quorate.Client/Locks/Snippet.cs")]
    [InlineData("src/Quorate.Cli/Snippet.cs")]
    public void Exempt_places_are_not_checked(string name) =>
        Assert.Empty(Determinism.Check([new Source(name, "class Snippet { long X() => DateTime.UtcNow.Ticks; }")]));

    [Theory]
    [InlineData("src/Quorate.Client/Core/Snippet.cs")]
    [InlineData("src/Core/Quorate.Storage/Journal/Snippet.cs")]
    public void Other_places_are_checked(string name) =>
        Assert.NotEmpty(Determinism.Check([new Source(name, "class Snippet { long X() => DateTime.UtcNow.Ticks; }")]));

    [Fact]
    public void Lookups_and_sorted_enumerations_pass() =>
        Assert.Empty(
            Determinism.Check([
                new Source(
                    "src/Core/Quorate.Kernel/Snippet.cs",
                    """
                    namespace Quorate.Kernel;
                    class Snippet
                    {
                        private static readonly int[] s_table = [1, 2];
                        private const int Size = 3;
                        private readonly Dictionary<string, int> _rows = [];
                        int X(string key) => _rows.TryGetValue(key, out int row) ? row + _rows.Count + Size + s_table[0] : 0;
                        int Z(string key) => _rows.GetValueOrDefault(key);
                        int Y(SortedDictionary<int, int> rows) { int n = 0; foreach (var row in rows) n += row.Value; return n; }
                    }
                    """
                ),
            ])
        );
}
