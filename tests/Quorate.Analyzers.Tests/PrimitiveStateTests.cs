namespace Quorate.Analyzers.Tests;

public class PrimitiveStateTests
{
    [Theory]
    [InlineData("301", "=> total += n;")]
    [InlineData("301 302", "{ Sum = Sum + n; return Sum; } int Sum { get; set; }")]
    [InlineData("301 302", """{ rows.Set("id", Next()); return 0; } static int s_id; int Next() => Interlocked.Increment(ref s_id);""")]
    [InlineData("301 302", "=> _seats.TryAdd(n, n) ? 1 : 0; readonly Dictionary<int, int> _seats = new();")]
    [InlineData("301 302", "{ if (n > _best) _best = n; return _best; } int _best;")]
    [InlineData("302", """{ _calls++; return rows.Get<int>("a"); } int _calls;""")]
    [InlineData("302", "{ _sum = 0; _sum += n; return _sum; } int _sum;")]
    [InlineData("302", "{ _buffer.Clear(); _buffer.Add(n); return _buffer.Count; } readonly List<int> _buffer = new();")]
    [InlineData("302", """{ _keys.TryAdd(n, $"{n}"); return rows.Get<int>(_keys[n]); } readonly Dictionary<int, string> _keys = new();""")]
    [InlineData("", "=> total + Max + _prices[n]; const int Max = 1; readonly IReadOnlyList<int> _prices;")]
    public Task A_member_is_a_warning_only_if_it_carries_state(string rules, string code) =>
        Snippet.AssertAsync(
            rules,
            $"class A(int total) : CustomPrimitive<int, int> {{ public override int Answer(int n, CustomRows rows) {code} }}"
        );
}
