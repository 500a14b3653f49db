using System.Net;
using System.Net.Sockets;
using Quorate.TestKit.Jute;
using static Quorate.Interop.Tests.Memory.TypedWire;

namespace Quorate.Interop.Tests.Memory;

/// <summary>
/// Clients that ask a real member to hold more than its heap, which is that of a container of 256 MiB (docs/run/memory.md).
/// </summary>
public sealed class GreedyClientTests : IDisposable
{
    private const int Heap = 192,
        Large = 900_000,
        Timeout = 600_000;
    private const string LongSessions = "maxSessionTimeout=600000";
    private readonly List<IDisposable> _clients = [];

    public void Dispose()
    {
        foreach (var client in _clients)
            client.Dispose();
    }

    private T Keep<T>(T client)
        where T : IDisposable
    {
        _clients.Add(client);
        return client;
    }

    private static void AssertTakesWrites(LimitedMember member)
    {
        Wait.Until(() => member.Ask(HttpMethod.Put, "/api/maps/other/k", "1").Code == HttpStatusCode.OK, "the member takes a write");
        Assert.DoesNotContain("OutOfMemory", member.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void Large_responses_that_are_never_confirmed_do_not_fill_the_member()
    {
        using var member = new LimitedMember(Heap, LongSessions);
        var client = Keep(new TypedWire(member.Process.Port));
        Assert.Equal(Done, client.Do(Set, Large));
        for (int i = 0; i < 50; i++)
            Assert.Equal(No, client.Do(Remove, condition: IsAbsent)); // more than the budget
        for (int i = 0; i < 500; i++)
            client.Post(Remove, condition: IsAbsent); // more than the heap
        for (int i = 0; i < 500; i++)
            Assert.True(client.ReadCode() is No or SendAgain);
        Assert.Null(Keep(new TypedWire(member.Process.Port, resumed: client)).Refusal);
        AssertTakesWrites(member);
    }

    [Fact]
    public void New_sessions_stop_at_the_reserve_while_old_ones_reconnect_and_the_operator_deletes()
    {
        using var member = new LimitedMember(Heap, LongSessions, "memoryBudget=2MiB");
        int port = member.Process.Port;
        var remote = OperatingSystem.IsLinux() ? IPAddress.Parse("127.0.0.2") : null; // other systems have one loopback address
        var first = Keep(new TypedWire(port, remote));
        using var node = new RawSession(port, Timeout, seconds: 60);
        Assert.Equal(Done, first.Do(Set, Large));
        string? refusal = null;
        for (int opened = 0; refusal is null; opened++)
        {
            Assert.True(opened < 2_000, "no session was refused");
            using var leaked = new TypedWire(port, remote);
            refusal = leaked.Refusal;
        }
        Assert.Contains("the memory budget of member 1 and its reserve are used up", refusal, StringComparison.Ordinal);
        var admin = Keep(new TypedWire(port, resumed: remote is null ? first : null));
        Assert.Null(admin.Refusal);
        Assert.Throws<IOException>(() =>
        {
            for (int i = 0; i < 32; i++)
                Keep(new RawSession(port, Timeout, seconds: 60));
        });
        Keep(new RawSession(port, Timeout, node.Handshake.SessionId, node.Handshake.Password, seconds: 60));
        Assert.Equal(Done, admin.Do(Remove));
        Assert.Null(Keep(new TypedWire(port, remote, first)).Refusal);
        Wait.Until(() => Keep(new TypedWire(port, remote)).Refusal is null, "sessions open again");
    }

    [Fact]
    public void The_buffers_of_hundreds_of_connections_do_not_fill_the_heap()
    {
        using var member = new LimitedMember(Heap, LongSessions);
        int port = member.Process.Port;
        Keep(new RawSession(port, Timeout, seconds: 60)).CallOrThrow(Op.Create, Op.CreateBody("/large", new byte[Large], Acl.Open, 0), 60);
        var sessions = Enumerable.Range(0, 400).Select(_ => Keep(new RawSession(port, Timeout, seconds: 60))).ToList();
        foreach (var session in sessions.Take(250))
            session.CallOrThrow(Op.GetData, Op.PathWatch("/large", false), 60);

        byte[] request = RawConnection.Frame(new byte[Large]);
        foreach (var session in sessions)
        {
            try
            {
                session.Connection.Send(request.AsSpan(0, 500_000));
            }
            catch (SocketException)
            {
                session.Dispose(); // the member has closed it
            }
        }
        member.Process.Process.WaitForOutput("memory for incoming requests is used up", Wait.Seconds);
        AssertTakesWrites(member);
    }

    [Fact]
    public void A_large_change_that_hundreds_of_clients_watch_does_not_fill_the_heap()
    {
        using var member = new LimitedMember(Heap, LongSessions);
        for (int i = 0; i < 250; i++)
            Keep(new TypedWire(member.Process.Port)).Watch();
        Keep(new TypedWire(member.Process.Port)).Post(Set, Large);
        Wait.Until(() => member.Metric("quorate_memory_used_bytes") > Large, "the change is applied");
        AssertTakesWrites(member);
    }
}
