using System.Text;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

public sealed class ChildWindowTests
{
    private readonly TestServer _server = new();
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private readonly RawClient _client;

    public ChildWindowTests()
    {
        _client = _server.Connect();
        _client.Create("/p");
    }

    [Theory]
    [Trait("Tier", "Slow")]
    [FullData("", "", false)]
    [FullData("2", "77", false)]
    [InlineData("2", "", false)]
    [InlineData("", "77", true)]
    public void A_scan_in_slices_misses_nothing_while_children_change(string from, string contains, bool compacts)
    {
        string[] created = [.. Enumerable.Range(0, 40_000).Select(static i => $"{i * 7919 % 40_000}")];
        foreach (string name in created)
            Create(name);
        Assert.Null(TryRead(from, contains));
        // The first range includes the position of the scan. The second makes compaction move it.
        foreach (string name in created[1_000..25_000])
            Delete(name);
        if (compacts)
            foreach (string name in created[..1_000])
                Delete(name);
        while (compacts && _server.Tree.Compact())
            _server.Advance(1);
        Create("577-new");
        ChildWindow? window;
        while ((window = TryRead(from, contains)) is null)
            Create($"77-{_names.Count}");

        var expected = _names.Where(name =>
            string.CompareOrdinal(name, from) >= 0
            && name.Contains(contains, StringComparison.Ordinal)
            && (window.Bound is null || Encoding.UTF8.GetBytes(name).AsSpan().SequenceCompareTo(window.Bound) < 0)
        );
        Assert.True(window.Names.Count > 100);
        Assert.Equal(expected, window.Names.Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public void A_window_that_is_too_expensive_to_keep_current_is_scanned_again()
    {
        var windows = new ChildWindows(_server.Tree);
        var query = new ChildQuery("/p"u8.ToArray(), [], []);
        var window = windows.TryRead(query, 1, 1);
        byte[] path = Encoding.UTF8.GetBytes("/p/" + new string('x', 1024 * 1024));

        for (int i = 0; i < 8; i++)
            windows.Event(Primitives.Tree.TreeEvent.Deleted, path);
        Assert.Same(window, windows.TryRead(query, 1, 2));

        windows.Event(Primitives.Tree.TreeEvent.Deleted, path);
        Assert.NotSame(window, windows.TryRead(query, 1, 3));
    }

    [Fact]
    public void Polls_share_one_scan_until_deletions_leave_less_than_a_page()
    {
        for (int i = 0; i < ChildWindow.MaxNames; i++)
            Create($"{i:d5}");
        var window = TryRead() ?? TryRead()!;
        Assert.Null(window.Bound);
        Create("z");
        Assert.Equal("z"u8.ToArray(), window.Bound);
        while (window.Names.Count > 100)
        {
            Delete(_names.Min!);
            Assert.Same(window, TryRead());
        }
        Delete(_names.Min!);
        Assert.Equal(_names, TryRead()!.Names.Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public void Windows_are_limited_in_bytes_number_and_age()
    {
        foreach (char letter in "cba")
            Create(new string(letter, ChildWindow.MaxBytes / 2));
        Assert.Equal(2, TryRead()!.Names.Count);
        for (int i = 0; i < ChildWindows.MaxWindows; i++)
            TryRead($"{i}");
        Assert.Equal(ChildWindows.MaxWindows, _server.Frontend.Pages.Count);
        _server.Advance((int)(ChildWindows.IdleMicros / 1000));
        _server.Turn();
        Assert.Equal(1, _server.Frontend.Pages.Count);
        _server.Frontend.DisconnectAll("a snapshot is being installed");
        Assert.Equal(0, _server.Frontend.Pages.Count);
    }

    private ChildWindow? TryRead(string from = "", string contains = "")
    {
        _server.Advance(1);
        var query = new ChildQuery("/p"u8.ToArray(), Encoding.UTF8.GetBytes(from), Encoding.UTF8.GetBytes(contains));
        return _server.Frontend.Pages.TryRead(query, 100, _server.Sessions.Now.Micros);
    }

    private void Create(string name) => Assert.True(_client.Create("/p/" + name).Error == 0 && _names.Add(name));

    private void Delete(string name) => Assert.True(_client.Delete("/p/" + name).Error == 0 && _names.Remove(name));
}
