using Quorate.Runtime.Memory;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the limits on the memory that ZooKeeper clients can make a member hold (sessions.md §4.6).</summary>
public sealed class MemoryTests
{
    private const int Mebibyte = 1024 * 1024,
        Share = 16 * Mebibyte;

    /// <summary>A watch on a path of this length is charged 4 KiB.</summary>
    private const int PathBytes = 2_000;

    private static TestServer CreateServer(bool appliesImmediately = true, long turnWork = long.MaxValue) =>
        new(
            new FrontendOptions { Memory = new MemoryLimits(MemoryLimits.Max, MemoryLimits.MinClients) },
            appliesImmediately: appliesImmediately,
            turnWork: turnWork
        );

    private static string PathOf(int number) => $"/{number}".PadRight(PathBytes, 'p');

    [Fact]
    public void Watches_stop_at_their_budget_also_when_a_client_sets_them_again_after_a_reconnect()
    {
        const int Fitting = 1536 / 4;
        var server = CreateServer();
        var greedy = server.Connect();
        for (int i = 0; i < Fitting; i++)
            Assert.Equal(ErrorCode.NoNode, greedy.Exists(PathOf(i), watch: true).Error);
        Assert.Equal(ErrorCode.SystemError, greedy.Exists(PathOf(Fitting), watch: true).Error);
        Assert.Equal(ErrorCode.NoNode, greedy.Exists(PathOf(Fitting)).Error);
        Assert.Equal(ErrorCode.NoNode, greedy.Exists(PathOf(0), watch: true).Error);
        Assert.Equal(Fitting, server.Frontend.WatchCount);

        Assert.True(SetWatches(server.Connect(), 16).IsClosed);
        Assert.False(SetWatches(server.Connect(), 15).IsClosed); // less than 64 KiB

        static RawClient SetWatches(RawClient client, int count)
        {
            client.Post(OpCode.SetWatches, w =>
            {
                w.JuteLong(0);
                w.JuteInt(0);
                w.JuteInt(count);
                for (int i = 0; i < count; i++)
                    w.JuteString(PathOf(1_000 + i));
                w.JuteInt(0);
            });
            client.Turn();
            return client;
        }
    }

    [Fact]
    public void Parked_requests_of_all_connections_share_one_limit()
    {
        var server = CreateServer(appliesImmediately: false);
        var clients = Enumerable.Range(0, 33).Select(_ => server.Connect()).ToList();
        foreach (var client in clients)
        {
            client.PostCreate("/n");
            client.Post(OpCode.Exists, RawClient.PathFlag("/".PadRight(Share / 32 - 100, 'p')));
            client.Turn();
        }
        Assert.Same(clients[^1], Assert.Single(clients, static client => client.IsClosed));
        server.Sessions.ApplyAll();
        Assert.Equal(0, server.Frontend.Shares.Memory.Input);
    }

    [Fact]
    public void Reads_that_must_be_answered_before_a_write_are_charged_to_the_meter_that_stops_applying()
    {
        const int Reads = 60,
            DataBytes = 60_000;
        var server = CreateServer(appliesImmediately: false);
        var clients = Enumerable.Range(0, 8).Select(_ => server.Connect()).ToList();
        foreach (var client in clients)
        {
            client.PostCreate("/n", new string('x', DataBytes));
            for (int i = 0; i < Reads; i++)
                client.Post(OpCode.GetData, RawClient.PathFlag("/n"));
            client.PostCreate("/other");
            client.Turn();
        }
        long before = server.Frontend.Shares.Meter.Total;
        server.Sessions.ApplyAll();
        Assert.InRange(server.Frontend.Shares.Meter.Total - before, clients.Count * Reads * DataBytes, long.MaxValue);
    }

    [Fact]
    public void Identities_are_charged_like_parked_requests()
    {
        var server = CreateServer();
        int held = 0;
        Assert.True(server.Frontend.Shares.Memory.HoldInput(ref held, Share - 100_000));
        var client = server.Connect();
        foreach (char user in "ab")
        {
            Assert.False(client.IsClosed);
            client.Post(OpCode.Auth, w =>
            {
                w.JuteInt(0);
                w.JuteString("digest");
                w.JuteString(new string(user, 55_000) + ":password");
            });
            client.Turn();
        }
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void An_event_that_cannot_be_written_for_all_watchers_at_once_reaches_the_rest_later()
    {
        const int Watchers = 40,
            NameBytes = 500_000;
        var server = CreateServer(turnWork: Limits.TurnWork);
        var watchers = Enumerable.Range(0, Watchers).Select(_ => server.Connect()).ToList();
        foreach (var watcher in watchers)
            Assert.Equal(ErrorCode.Ok, watcher.Ask(OpCode.AddWatch, RawClient.PathInt("/", 1)).Error);
        server.Connect().PostCreate("/".PadRight(NameBytes, 'n'));
        int received = 0;

        for (int turn = 0; turn < Watchers; turn++)
        {
            server.Turn();
            int events = watchers.Sum(static watcher => watcher.TakeFrames().Count);
            Assert.InRange(events * NameBytes, 0, Limits.TurnWork);
            received += events;
        }

        Assert.Equal(Watchers, received);
        Assert.Empty(server.DisconnectLines);
    }
}
