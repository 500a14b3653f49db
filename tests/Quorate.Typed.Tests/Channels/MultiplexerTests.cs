using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Channels;

/// <summary>Tests the rules and limits of channels (partitions.md §3.1).</summary>
public sealed class MultiplexerTests
{
    private const int Window = Limits.ChannelWindowBytes;

    [Theory, InlineData(1UL, 1, 7), InlineData(2UL, 16, 40), InlineData(3UL, 100, 30), InlineData(4UL, 700, 5_000)]
    public void Streams_stay_exact_and_bounded_through_pauses_closes_and_resets(ulong seed, int window, int socketBytes)
    {
        var harness = new ChannelHarness(seed, window) { IsErratic = true, SocketBytes = socketBytes };
        List<Caller> callers = [];
        int completed = 0;
        for (int turn = 0; turn < 10_000; turn++)
        {
            completed += callers.Count(static caller => caller.IsComplete);
            foreach (var caller in callers.Where(static caller => caller.IsComplete))
                caller.Connection.Close();
            callers.RemoveAll(static caller => caller.IsComplete || ((ChannelConnection)caller.Connection).HasEnded);
            if (callers.Count < 6)
                callers.Add(harness.Open(4 + harness.Below(5 * window)));
            harness.Run(1, micros: 10);
            Assert.All(harness.Echoes, echo => Assert.InRange(echo.MostInput, 0, window + Multiplexer.MaxOpenBytes));
            if (harness.Below(100) == 0)
                callers[harness.Below(callers.Count)].Connection.Abort();
            if (harness.Below(100) == 0 && harness.Echoes.Count > 0)
                harness.Echoes[harness.Below(harness.Echoes.Count)].End(harness.Below(2) == 0);
            bool isMultiplexed = callers.Exists(static caller => caller is { Received: > 0, Connection.Owner: not null });
            if (isMultiplexed && harness.Below(1_000) == 0)
                (harness.Below(2) == 0 ? harness.Socket : harness.Socket.Other).Reset();
        }
        harness.Until(() => callers.TrueForAll(static caller => caller.IsComplete || ((ChannelConnection)caller.Connection).HasEnded));
        Assert.True(completed > 30, $"{completed} streams were completed");
        Assert.Empty(harness.Lines);
        foreach (var caller in callers)
            caller.Connection.Abort();
        harness.Run(200);
        harness.AssertNothingIsHeld();
    }

    [Fact]
    public void A_paused_channel_holds_one_window_and_delays_no_other()
    {
        var harness = new ChannelHarness();
        var paused = OpenPaused(harness, 4 * Window);
        Assert.Equal(Window, harness.Shares.Memory.Input);
        var other = harness.Open(4 * Window);
        harness.Until(() => other.IsComplete);
        Assert.Equal((1, Window), (harness.Port.ConnectionCount, harness.Shares.Memory.Input));

        harness.Echoes[0].Connection.Reading = true;
        harness.Until(() => paused.Connection.Unsent == 0);
        Assert.Equal(0, harness.Shares.Memory.Input);
    }

    [Fact]
    public void A_short_response_overtakes_a_long_one_whose_bytes_count_as_unsent()
    {
        var harness = new ChannelHarness();
        var large = harness.Open(4);
        harness.Until(() => large.IsComplete);
        large.Connection.Owner = new Discarding();
        var channel = harness.Echoes[0].Connection;
        channel.Output.Take(16 * Window);
        channel.Flush();
        harness.SocketBytes = 0;
        harness.Run(3);
        Assert.Equal(16 * Window, channel.Unsent);
        Assert.InRange(harness.Socket.Other.Unsent, Multiplexer.MaxSocketBytes, Multiplexer.MaxSocketBytes + 9);

        harness.SocketBytes = Multiplexer.SliceBytes;
        var small = harness.Open(100);
        harness.Until(() => small.IsComplete);
        Assert.InRange(channel.Unsent, 14 * Window, 16 * Window - 1);
    }

    [Fact]
    public void Output_that_waits_for_the_socket_is_delivered_before_the_close()
    {
        var harness = new ChannelHarness { SocketBytes = 1_000 };
        var caller = harness.Open(100_000);
        harness.Until(() => caller.Received > 0);
        (harness.Socket.Reading, harness.SocketBytes) = (false, int.MaxValue);
        var other = harness.Open(2 * Window);
        harness.Until(() => harness.Echoes.Count == 2 && harness.Echoes[1].Connection.Unsent >= Window);
        int consumed = harness.Echoes[1].Consumed;
        harness.Echoes[1].End(isOrderly: true);
        Assert.NotEqual(0, harness.Shares.Memory.Input);

        harness.Socket.Reading = true;
        harness.Until(() => other.IsClosed);
        Assert.Equal((consumed, true, 0L), (other.Received, caller.IsComplete, harness.Shares.Memory.Input));
    }

    [Fact]
    public void The_channel_beyond_the_limit_is_refused_and_the_others_continue()
    {
        var harness = new ChannelHarness();
        Caller[] callers = [.. Enumerable.Range(0, Limits.MaxChannels + 1).Select(_ => harness.Open(10))];
        harness.Until(() => harness.Echoes.Count > 0);
        Assert.Equal(Multiplexer.MaxOpensPerTurn, harness.Echoes.Count);
        harness.Until(() => callers[^1].IsClosed);
        Assert.All(callers[..^1], static caller => Assert.True(caller.IsComplete && !caller.IsClosed));
        Assert.Contains(ClosingReasons.TooManyChannels, Assert.Single(harness.Lines), StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void A_client_that_exceeds_its_credit_is_disconnected(int excess)
    {
        var harness = new ChannelHarness(window: 100);
        var caller = OpenPaused(harness, 60);
        Send(harness, ChannelFrame.Data, 1, new byte[40 + excess]);
        harness.Run(3);
        Assert.Equal(excess > 0, caller.IsClosed);
    }

    [Theory, InlineData(1, 1, "quor"), InlineData(1, 2, "quog"), InlineData(1, 2, "quom"), InlineData(1, 2, "quop1"), InlineData(1, 2, "")]
    [InlineData(1, 2, "quor56789"), InlineData(2, 2, "x"), InlineData(2, -1, "x"), InlineData(3, 1, ""), InlineData(5, 1, "")]
    public void An_invalid_frame_closes_the_connection(byte kind, int id, string bytes)
    {
        var harness = new ChannelHarness();
        var caller = harness.Open(4);
        harness.Until(() => caller.IsComplete);
        Send(harness, (ChannelFrame)kind, id, System.Text.Encoding.ASCII.GetBytes(bytes));
        harness.Until(() => caller.IsClosed);
        Assert.Single(harness.Lines);
        harness.AssertNothingIsHeld();
    }

    [Fact]
    public void A_paused_channel_is_closed_alone_when_half_of_the_input_budget_is_used()
    {
        var limits = new ServingLimits { Memory = new MemoryLimits(long.MaxValue / 8, MemoryLimits.MinClients) };
        var harness = new ChannelHarness(limits: limits);
        Caller[] fitting = [.. Enumerable.Range(0, (int)(limits.Memory.Input / 2 / Window)).Select(_ => OpenPaused(harness, Window))];
        Assert.Equal(limits.Memory.Input / 2, harness.Shares.Memory.Input);
        Assert.True(OpenPaused(harness, Window).IsClosed);
        Assert.DoesNotContain(fitting, static caller => caller.IsClosed);
        Assert.Contains(ClientMemory.InputFull, Assert.Single(harness.Lines), StringComparison.Ordinal);
        harness.Socket.Reset();
        harness.AssertNothingIsHeld();
    }

    [Fact]
    public void A_client_that_never_reads_cannot_pile_up_control_frames_and_is_charged_for_them()
    {
        var harness = new ChannelHarness { SocketBytes = 4_000 };
        var caller = harness.Open(4);
        harness.Until(() => caller.IsComplete);
        harness.Socket.Reading = false;
        for (int id = 2; id < 70_000; id++)
        {
            Send(harness, ChannelFrame.Open, id, TypedFrames.Magic);
            Send(harness, ChannelFrame.Close, id, []);
        }
        harness.Run(3_000);
        Assert.InRange(harness.Socket.Other.Unsent, 2 * Multiplexer.MaxSocketBytes, 2 * Multiplexer.MaxSocketBytes + 4_000);
        Assert.InRange(harness.Shares.Memory.Input, 2 * Multiplexer.MaxSocketBytes, 3 * Multiplexer.MaxSocketBytes);
    }

    [Fact]
    public void A_connection_without_a_session_is_closed_at_the_handshake_deadline()
    {
        var harness = new ChannelHarness { OpensSessions = false };
        var caller = harness.Open(4);
        harness.Run(11_900);
        Assert.False(caller.IsClosed);
        harness.Run(1_200);
        Assert.True(caller.IsClosed);
        Assert.Contains(ClosingReasons.HandshakeTimeout, Assert.Single(harness.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void The_unread_output_of_a_session_is_not_charged_as_input()
    {
        var harness = new ChannelHarness();
        OpenPaused(harness, 0);
        harness.SocketBytes = 0;
        harness.Echoes[0].Connection.Output.Take(Window);
        harness.Echoes[0].Connection.Flush();
        harness.Run(3, micros: 1_000_000);
        Assert.Equal(0, harness.Shares.Memory.Input);
        harness.Echoes[0].End(isOrderly: false);
        harness.Run(1, micros: 1_000_000);
        Assert.InRange(harness.Shares.Memory.Input, Window, Window + 100);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_connection_has_few_channels_before_its_first_session(bool hasSession)
    {
        var harness = new ChannelHarness(limits: new() { MaxClientCnxns = 1 }) { OpensSessions = hasSession };
        Caller[] callers = [.. Enumerable.Range(0, MultiplexedConnection.MaxChannelsBeforeSession + 1).Select(_ => harness.Open(10))];
        harness.Run(10);
        Assert.All(callers[..^1], static caller => Assert.True(caller.IsComplete));
        Assert.Equal(!hasSession, callers[^1].IsClosed);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void A_channel_keeps_little_input_before_its_handshake(int excess)
    {
        var harness = new ChannelHarness { OpensSessions = false };
        Assert.Equal(excess > 0, OpenPaused(harness, MultiplexedConnection.MaxFreshBytes + excess).IsClosed);
    }

    [Fact]
    public void Opening_channels_uses_the_budget_of_the_turn()
    {
        var harness = new ChannelHarness(turnWork: 4 * 12 * Work.Connection);
        for (int i = 0; i < 50; i++)
            harness.Open(10);
        harness.Until(() => harness.Echoes.Count > 0);
        Assert.Equal(20, harness.Echoes.Count);
        harness.Shares.Meter.TrySpend(TurnActivity.Requests, harness.Shares.Meter.Share);
        harness.Run(1);
        Assert.Equal(20 + MultiplexedConnection.MinOpensPerTurn, harness.Echoes.Count);
        harness.Until(() => harness.Echoes.Count == 50);
    }

    [Fact]
    public void A_short_response_of_an_idle_channel_goes_first_and_a_closing_channel_is_charged()
    {
        var harness = new ChannelHarness();
        for (int i = 0; i < 10; i++)
            OpenPaused(harness, 0);
        harness.SocketBytes = 0;
        foreach (var echo in harness.Echoes)
        {
            echo.Connection.Output.Take(echo == harness.Echoes[^1] ? Multiplexer.UrgentBytes : Window);
            echo.Connection.Flush();
            if (echo == harness.Echoes[^2])
                harness.Run(1); // fills the socket
        }
        var idle = (ChannelConnection)harness.Echoes[^1].Connection;
        harness.Echoes[^1].End(isOrderly: true);
        Assert.Equal(Multiplexer.UrgentBytes + ClientMemory.ConnectionBytes, harness.Shares.Memory.Input);
        harness.SocketBytes = Multiplexer.SliceBytes;
        harness.Run(2);
        Assert.True(idle.HasEnded);
    }

    [Fact]
    public void A_client_that_stalls_before_it_sends_an_open_keeps_its_connection()
    {
        var harness = new ChannelHarness();
        var healthy = OpenPaused(harness, 0);
        var late = harness.Open(4);
        harness.Client.Poll();
        late.Connection.Abort(); // its session times out in the next turn, before the member can respond
        harness.SocketBytes = 0;
        harness.Run(1, micros: 2_000_000);
        Assert.False(healthy.IsClosed);
    }

    [Fact]
    public void An_idle_client_releases_its_buffers()
    {
        var harness = new ChannelHarness();
        harness.Run(1); // the first turn trims
        var caller = harness.Open(Window);
        harness.Until(() => caller.IsComplete);
        Assert.NotEqual(0, harness.Client.Spare.Bytes);
        harness.Run(1, micros: 1_000_000);
        Assert.Equal(0, harness.Client.Spare.Bytes);
    }

    private static Caller OpenPaused(ChannelHarness harness, int bytes)
    {
        var caller = harness.Open(4);
        harness.Until(() => caller.IsComplete);
        harness.Echoes[^1].Connection.Reading = false;
        caller.Connection.Owner = new Discarding(caller);
        caller.Connection.Output.Take(bytes);
        caller.Connection.Flush();
        harness.Run(5);
        return caller;
    }

    private static void Send(ChannelHarness harness, ChannelFrame kind, int id, ReadOnlySpan<byte> bytes)
    {
        var w = harness.Socket.Output;
        w.Byte((byte)kind);
        w.Int32(id);
        w.Sized(bytes);
    }
}
