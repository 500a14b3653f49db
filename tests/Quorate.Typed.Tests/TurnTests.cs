using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests what clients see while the meter divides work into turns (turns.md §1).</summary>
public class TurnTests
{
    private const long SmallBudget = 256;

    [Fact]
    public void A_ping_is_answered_while_a_session_ends_and_a_read_sees_the_whole_end()
    {
        const int Locks = 200;
        var cluster = new TypedCluster(turnWork: SmallBudget);
        var (owner, other) = (cluster.Connect(), cluster.Connect());
        for (int i = 1; i <= Locks; i++)
        {
            owner.Join(i, $"L{i}", confirmed: i - 1);
            owner.AwaitJoined(i);
        }
        owner.Bye();
        cluster.Network.Until(() => cluster[1].Member.Sessions.IsApplying);

        other.Ask(1, "L1", newest: false);
        other.Ask(2, $"L{Locks}", newest: false);
        other.Ping(3);
        other.Await(MemberFrame.Pong);

        Assert.True(cluster[1].Member.Sessions.IsApplying);
        Assert.Empty(other.Received);
        other.Ask(4, "never used");
        byte[] free = ResultOf(other.Await(MemberFrame.Reply, 4));
        Assert.Equal(free, ResultOf(other.Await(MemberFrame.Reply, 1)));
        Assert.Equal(free, ResultOf(other.Await(MemberFrame.Reply, 2)));
    }

    [Fact]
    public void A_ping_is_answered_while_a_batch_is_applied_and_a_read_or_the_response_waits_for_all_of_it()
    {
        var cluster = new TypedCluster(turnWork: SmallBudget);
        var (writer, other) = (cluster.Connect(), cluster.Connect());
        var sessions = cluster[1].Member.Sessions;
        writer.Change(1, "M", [.. Enumerable.Range(0, 200).Select(static key => ($"k{key:D3}", (string?)"value"))]);
        cluster.Network.Until(() => sessions.IsBusy);

        other.Ask(1, newest: false);
        other.Ping(2);
        other.Await(MemberFrame.Pong);

        Assert.True(sessions.IsBusy);
        Assert.Empty(other.Received.Concat(writer.Received));
        Assert.Equal(AnswerCode.Done, writer.AwaitAnswer(1));
        Assert.Equal(sessions.LastZxid, VersionOf(other.Await(MemberFrame.Reply, 1)));
    }

    [Fact]
    public void A_write_that_follows_the_end_of_a_large_session_finds_its_entries_deleted()
    {
        var cluster = new TypedCluster(3, gate: new AccessGate(), turnWork: 100_000);
        var (owner, other) = (cluster.Connect(cluster.Leader), cluster.Connect(cluster.Leader));
        owner.Changed(1, "M", [.. Enumerable.Range(0, 20).Select(static key => ($"k{key:D2}", (string?)"~owned"))]);

        Assert.Equal(AnswerCode.No, Add(other, number: 1));

        owner.Bye();

        Assert.Equal(AnswerCode.Done, Add(other, number: 2));

        static AnswerCode Add(RawClient client, long number)
        {
            client.Command(number, number - 1, PrimitiveKind.Map, "M", (byte)DataOperation.Change, static w =>
            {
                default(FenceMark).Write(w);
                new DataChange
                {
                    Action = DataAction.Set,
                    Condition = DataCondition.IsAbsent,
                    Key = "k00"u8,
                }.WriteAsList(w);
            });
            return client.AwaitAnswer(number);
        }
    }

    [Fact]
    public void A_session_does_not_expire_while_its_request_waits_for_the_meter()
    {
        const int Clients = 10,
            Reads = 1_000,
            TimeoutMillis = 1_000;
        var cluster = new TypedCluster(turnWork: SmallBudget);
        var clients = Enumerable.Range(0, Clients).Select(_ => cluster.Connect(timeoutMillis: TimeoutMillis)).ToList();
        long began = cluster.Network.Micros;

        foreach (var client in clients)
        {
            for (int id = 1; id <= Reads; id++)
                client.Ask(id, newest: false);
        }
        cluster.Network.Until(() => clients.Exists(static client => client.Received.Count == Reads));

        Assert.InRange(cluster.Network.Micros - began, 2_000L * clients[0].TimeoutMillis, long.MaxValue);
        Assert.All(clients, static client => Assert.Null(client.Ended));
    }

    [Fact]
    public void A_reply_that_waits_for_late_changes_keeps_its_place_among_them()
    {
        const int Batches = 30,
            BatchSize = 20;
        var cluster = new TypedCluster(turnWork: SmallBudget);
        var (reader, writer) = (cluster.Connect(), cluster.Connect());
        reader.Follow(1);
        reader.AwaitFollowing(1);

        for (int batch = 1; batch <= Batches; batch++)
        {
            writer.Changed(batch, "M", [.. Enumerable.Range(0, BatchSize).Select(static key => ($"k{key:D2}", (string?)"value"))]);
            reader.Ask(batch + 1, newest: false);
        }
        cluster.Network.Until(() => reader.Received.Count == Batches * (BatchSize + 1));

        var order = reader.Received.ConvertAll(static frame => (Version: VersionOf(frame), IsReply: frame.Kind == MemberFrame.Reply));
        Assert.Equal(order.Order(), order);
    }

    private static long VersionOf(ReceivedFrame frame) => new ByteReader(frame.Fields.AsSpan(sizeof(long))).Int64();

    private static byte[] ResultOf(ReceivedFrame reply) => reply.Fields[(2 * sizeof(long))..];
}
