using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Channels;

/// <summary>The rules and limits of channels (partitions.md §3.1).</summary>
public sealed class MultiplexerTests
{
    private const int Window = Limits.ChannelWindowBytes;

    [Theory, InlineData(1UL, 1, 7), InlineData(2UL, 16, 40), InlineData(3UL, 100, 30), InlineData(4UL, 700, 5_000)]
    public void Streams_stay_exact_and_bounded_through_pauses_closes_and_resets(ulong seed, int window, int socketBytes)
    {
        var bench = new ChannelBench(seed, window) { IsErratic = true, SocketBytes = socketBytes };
        List<Caller> callers = [];
        int completed = 0;
        for (int turn = 0; turn < 10_000; turn++)
        {
            completed += callers.Count(static caller => caller.IsComplete);
            foreach (var caller in callers.Where(static caller => caller.IsComplete))
                caller.Connection.Close();
            callers.RemoveAll(static caller => caller.IsComplete || ((ChannelConnection)caller.Connection).HasEnded);
            if (callers.Count < 6)
                callers.Add(bench.Open(4 + bench.Below(5 * window)));
            bench.Run(1, micros: 10);
            Assert.All(bench.Echoes, echo => Assert.InRange(echo.MostInput, 0, window + Multiplexer.MaxOpenBytes));
            if (bench.Below(100) == 0)
                callers[bench.Below(callers.Count)].Connection.Abort();
            if (bench.Below(100) == 0 && bench.Echoes.Count > 0)
                bench.Echoes[bench.Below(bench.Echoes.Count)].End(bench.Below(2) == 0);
            bool isMultiplexed = callers.Exists(static caller => caller is { Received: > 0, Connection.Owner: not null });
            if (isMultiplexed && bench.Below(1_000) == 0)
                (bench.Below(2) == 0 ? bench.Socket : bench.Socket.Other).Reset();
        }
        bench.Until(() => callers.TrueForAll(static caller => caller.IsComplete || ((ChannelConnection)caller.Connection).HasEnded));
        Assert.True(completed > 30, $"{completed} streams were completed");
        Assert.Empty(bench.Lines);
        foreach (var caller in callers)
            caller.Connection.Abort();
        bench.Run(200);
        bench.AssertNothingIsHeld();
    }

    [Fact]
    public void A_paused_channel_holds_one_window_and_delays_no_other()
    {
        var bench = new ChannelBench();
        var paused = OpenPaused(bench, 4 * Window);
        Assert.Equal(Window, bench.Shares.Memory.Input);
        var other = bench.Open(4 * Window);
        bench.Until(() => other.IsComplete);
        Assert.Equal((1, Window), (bench.Port.ConnectionCount, bench.Shares.Memory.Input));

        bench.Echoes[0].Connection.Reading = true;
        bench.Until(() => paused.Connection.Unsent == 0);
        Assert.Equal(0, bench.Shares.Memory.Input);
    }

    [Fact]
    public void A_short_response_overtakes_a_long_one_whose_bytes_count_as_unsent()
    {
        var bench = new ChannelBench();
        var large = bench.Open(4);
        bench.Until(() => large.IsComplete);
        large.Connection.Owner = new Discarding();
        var channel = bench.Echoes[0].Connection;
        channel.Output.Take(16 * Window);
        channel.Flush();
        bench.SocketBytes = 0;
        bench.Run(3);
        Assert.Equal(16 * Window, channel.Unsent);
        Assert.InRange(bench.Socket.Other.Unsent, Multiplexer.MaxSocketBytes, Multiplexer.MaxSocketBytes + 9);

        bench.SocketBytes = Multiplexer.SliceBytes;
        var small = bench.Open(100);
        bench.Until(() => small.IsComplete);
        Assert.InRange(channel.Unsent, 14 * Window, 16 * Window - 1);
    }

    [Fact]
    public void Output_that_waits_for_the_socket_is_delivered_before_the_close()
    {
        var bench = new ChannelBench { SocketBytes = 1_000 };
        var caller = bench.Open(100_000);
        bench.Until(() => caller.Received > 0);
        (bench.Socket.Reading, bench.SocketBytes) = (false, int.MaxValue);
        var other = bench.Open(2 * Window);
        bench.Until(() => bench.Echoes.Count == 2 && bench.Echoes[1].Connection.Unsent >= Window);
        int consumed = bench.Echoes[1].Consumed;
        bench.Echoes[1].End(isOrderly: true);
        Assert.NotEqual(0, bench.Shares.Memory.Input);

        bench.Socket.Reading = true;
        bench.Until(() => other.IsClosed);
        Assert.Equal((consumed, true, 0L), (other.Received, caller.IsComplete, bench.Shares.Memory.Input));
    }

    [Fact]
    public void The_channel_beyond_the_limit_is_refused_and_the_others_continue()
    {
        var bench = new ChannelBench();
        Caller[] callers = [.. Enumerable.Range(0, Limits.MaxChannels + 1).Select(_ => bench.Open(10))];
        bench.Until(() => bench.Echoes.Count > 0);
        Assert.Equal(Multiplexer.MaxOpensPerTurn, bench.Echoes.Count);
        bench.Until(() => callers[^1].IsClosed);
        Assert.All(callers[..^1], static caller => Assert.True(caller.IsComplete && !caller.IsClosed));
        Assert.Contains(ClosingReasons.TooManyChannels, Assert.Single(bench.Lines), StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void A_client_that_exceeds_its_credit_is_disconnected(int excess)
    {
        var bench = new ChannelBench(window: 100);
        var caller = OpenPaused(bench, 60);
        Send(bench, ChannelFrame.Data, 1, new byte[40 + excess]);
        bench.Run(3);
        Assert.Equal(excess > 0, caller.IsClosed);
    }

    [Theory, InlineData(1, 1, "quor"), InlineData(1, 2, "quog"), InlineData(1, 2, "quom"), InlineData(1, 2, "quop1"), InlineData(1, 2, "")]
    [InlineData(1, 2, "quor56789"), InlineData(2, 2, "x"), InlineData(2, -1, "x"), InlineData(3, 1, ""), InlineData(5, 1, "")]
    public void An_invalid_frame_closes_the_connection(byte kind, int id, string bytes)
    {
        var bench = new ChannelBench();
        var caller = bench.Open(4);
        bench.Until(() => caller.IsComplete);
        Send(bench, (ChannelFrame)kind, id, System.Text.Encoding.ASCII.GetBytes(bytes));
        bench.Until(() => caller.IsClosed);
        Assert.Single(bench.Lines);
        bench.AssertNothingIsHeld();
    }

    [Fact]
    public void A_paused_channel_is_closed_alone_when_half_of_the_input_budget_is_used()
    {
        var limits = new ServingLimits { Memory = new MemoryLimits(long.MaxValue / 8, MemoryLimits.MinClients) };
        var bench = new ChannelBench(limits: limits);
        Caller[] fitting = [.. Enumerable.Range(0, (int)(limits.Memory.Input / 2 / Window)).Select(_ => OpenPaused(bench, Window))];
        Assert.Equal(limits.Memory.Input / 2, bench.Shares.Memory.Input);
        Assert.True(OpenPaused(bench, Window).IsClosed);
        Assert.DoesNotContain(fitting, static caller => caller.IsClosed);
        Assert.Contains(ClientMemory.InputFull, Assert.Single(bench.Lines), StringComparison.Ordinal);
        bench.Socket.Reset();
        bench.AssertNothingIsHeld();
    }

    [Fact]
    public void A_client_that_never_reads_cannot_pile_up_control_frames_and_is_charged_for_them()
    {
        var bench = new ChannelBench { SocketBytes = 4_000 };
        var caller = bench.Open(4);
        bench.Until(() => caller.IsComplete);
        bench.Socket.Reading = false;
        for (int id = 2; id < 70_000; id++)
        {
            Send(bench, ChannelFrame.Open, id, TypedFrames.Magic);
            Send(bench, ChannelFrame.Close, id, []);
        }
        bench.Run(3_000);
        Assert.InRange(bench.Socket.Other.Unsent, 2 * Multiplexer.MaxSocketBytes, 2 * Multiplexer.MaxSocketBytes + 4_000);
        Assert.InRange(bench.Shares.Memory.Input, 2 * Multiplexer.MaxSocketBytes, 3 * Multiplexer.MaxSocketBytes);
    }

    [Fact]
    public void A_connection_without_a_session_is_closed_at_the_handshake_deadline()
    {
        var bench = new ChannelBench { OpensSessions = false };
        var caller = bench.Open(4);
        bench.Run(11_900);
        Assert.False(caller.IsClosed);
        bench.Run(1_200);
        Assert.True(caller.IsClosed);
        Assert.Contains(ClosingReasons.HandshakeTimeout, Assert.Single(bench.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void The_unread_output_of_a_session_is_not_charged_as_input()
    {
        var bench = new ChannelBench();
        OpenPaused(bench, 0);
        bench.SocketBytes = 0;
        bench.Echoes[0].Connection.Output.Take(Window);
        bench.Echoes[0].Connection.Flush();
        bench.Run(3, micros: 1_000_000);
        Assert.Equal(0, bench.Shares.Memory.Input);
        bench.Echoes[0].End(isOrderly: false);
        bench.Run(1, micros: 1_000_000);
        Assert.InRange(bench.Shares.Memory.Input, Window, Window + 100);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_connection_has_few_channels_before_its_first_session(bool hasSession)
    {
        var bench = new ChannelBench(limits: new() { MaxClientCnxns = 1 }) { OpensSessions = hasSession };
        Caller[] callers = [.. Enumerable.Range(0, MultiplexedConnection.MaxChannelsBeforeSession + 1).Select(_ => bench.Open(10))];
        bench.Run(10);
        Assert.All(callers[..^1], static caller => Assert.True(caller.IsComplete));
        Assert.Equal(!hasSession, callers[^1].IsClosed);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void A_channel_keeps_little_input_before_its_handshake(int excess)
    {
        var bench = new ChannelBench { OpensSessions = false };
        Assert.Equal(excess > 0, OpenPaused(bench, MultiplexedConnection.MaxFreshBytes + excess).IsClosed);
    }

    [Fact]
    public void Opening_channels_uses_the_budget_of_the_turn()
    {
        var bench = new ChannelBench(limits: new() { TurnBytes = 20 * ClientMemory.ConnectionBytes });
        for (int i = 0; i < 50; i++)
            bench.Open(10);
        bench.Until(() => bench.Echoes.Count > 0);
        Assert.Equal(20, bench.Echoes.Count);
        bench.Shares.Turns.Spend(20 * ClientMemory.ConnectionBytes);
        bench.Run(1);
        Assert.Equal(20 + MultiplexedConnection.MinOpensPerTurn, bench.Echoes.Count);
        bench.Until(() => bench.Echoes.Count == 50);
    }

    [Fact]
    public void A_short_response_of_an_idle_channel_goes_first_and_a_closing_channel_is_charged()
    {
        var bench = new ChannelBench();
        for (int i = 0; i < 10; i++)
            OpenPaused(bench, 0);
        bench.SocketBytes = 0;
        foreach (var echo in bench.Echoes)
        {
            echo.Connection.Output.Take(echo == bench.Echoes[^1] ? Multiplexer.UrgentBytes : Window);
            echo.Connection.Flush();
            if (echo == bench.Echoes[^2])
                bench.Run(1); // fills the socket
        }
        var idle = (ChannelConnection)bench.Echoes[^1].Connection;
        bench.Echoes[^1].End(isOrderly: true);
        Assert.Equal(Multiplexer.UrgentBytes + ClientMemory.ConnectionBytes, bench.Shares.Memory.Input);
        bench.SocketBytes = Multiplexer.SliceBytes;
        bench.Run(2);
        Assert.True(idle.HasEnded);
    }

    [Fact]
    public void A_client_that_stalls_before_it_sends_an_open_keeps_its_connection()
    {
        var bench = new ChannelBench();
        var healthy = OpenPaused(bench, 0);
        var late = bench.Open(4);
        bench.Client.Poll();
        late.Connection.Abort(); // its session times out in the next turn, before the member can respond
        bench.SocketBytes = 0;
        bench.Run(1, micros: 2_000_000);
        Assert.False(healthy.IsClosed);
    }

    [Fact]
    public void An_idle_client_releases_its_buffers()
    {
        var bench = new ChannelBench();
        bench.Run(1); // the first turn trims
        var caller = bench.Open(Window);
        bench.Until(() => caller.IsComplete);
        Assert.NotEqual(0, bench.Client.Spare.Bytes);
        bench.Run(1, micros: 1_000_000);
        Assert.Equal(0, bench.Client.Spare.Bytes);
    }

    private static Caller OpenPaused(ChannelBench bench, int bytes)
    {
        var caller = bench.Open(4);
        bench.Until(() => caller.IsComplete);
        bench.Echoes[^1].Connection.Reading = false;
        caller.Connection.Owner = new Discarding(caller);
        caller.Connection.Output.Take(bytes);
        caller.Connection.Flush();
        bench.Run(5);
        return caller;
    }

    private static void Send(ChannelBench bench, ChannelFrame kind, int id, ReadOnlySpan<byte> bytes)
    {
        var w = bench.Socket.Output;
        w.Byte((byte)kind);
        w.Int32(id);
        w.Sized(bytes);
    }
}
