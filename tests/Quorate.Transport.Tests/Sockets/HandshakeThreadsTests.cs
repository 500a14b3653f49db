using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Tests how a port divides its callers among threads, and how they wait (threads.md).</summary>
public sealed class HandshakeThreadsTests : IDisposable
{
    private readonly TestHost _host = new("managed");

    private HandshakeFailureLog Notes => new(_host.EventLog, areMembers: false);

    public void Dispose() => _host.Dispose();

    [Theory, InlineData(true), InlineData(false)]
    public void Handshakes_compute_on_all_threads_at_once(bool isShared)
    {
        const int Count = 3;
        using var computing = new CountdownEvent(Count);
        using var threads = new HandshakeThreads(Count, maxUnfinished: Count, Notes);
        var listener = Endpoints.Listen("127.0.0.1:0");
        threads.Listen(listener, (caller, _) => Compute(caller));

        for (int i = 0; i < Count; i++)
        {
            var caller = isShared ? NewSocket() : TestHost.Connect(Endpoints.Text(listener.LocalEndPoint));
            if (isShared)
                threads.Add(caller, "", _ => Compute(caller));
            else
                caller.Dispose();
        }

        Assert.True(computing.Wait(Wait.Timeout));

        void Compute(Socket caller)
        {
            caller.Dispose();
            computing.Signal();
            computing.Wait(Wait.Timeout);
        }
    }

    [Fact]
    public void The_newest_caller_is_served_first_and_a_late_one_never()
    {
        using var callers = new WaitingCallers(Notes);
        Socket[] sockets = [NewSocket(), NewSocket(), NewSocket()];
        var served = new List<int>();
        foreach (var (number, socket) in sockets.Index())
            callers.Add(socket, $"caller {number}", now: number, _ => served.Add(number));

        callers.DropLate(now: HandshakeSteps.TimeoutMicros);
        while (callers.TakeNewest() is { } begin)
            begin(null!);

        Assert.Equal([2, 1], served);
        Assert.Equal([true, false, false], sockets.Select(static socket => socket.SafeHandle.IsClosed));
        Assert.Contains("caller 0", Assert.Single(_host.EventLog.LinesExceptStalls));
        Array.ForEach(sockets, static socket => socket.Dispose());
    }

    [Fact]
    public void A_full_queue_closes_its_oldest_caller_and_a_stop_closes_the_others()
    {
        var callers = new WaitingCallers(Notes);
        using Socket oldest = NewSocket(),
            later = NewSocket();
        callers.Add(oldest, "", now: 0, static _ => { });
        for (int i = 0; i < WaitingCallers.MaxCount; i++)
            callers.Add(later, "", now: 0, static _ => { });

        Assert.Equal((WaitingCallers.MaxCount, true, false), (callers.Count, oldest.SafeHandle.IsClosed, later.SafeHandle.IsClosed));
        callers.Dispose();
        Assert.True(later.SafeHandle.IsClosed);
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
}
