using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// Tests rows with a time to live on complete members, whose clocks and background tasks drive the expiry (primitives.md §2).
/// </summary>
public class TimeToLiveTests
{
    private static void Set(RawClient client, long number, byte key, long ttlMillis)
    {
        client.Command(number, number - 1, PrimitiveKind.Set, "stock", (byte)DataOperation.Change, w =>
        {
            new FenceMark().Write(w);
            w.Int32(1);
            new DataChange
            {
                Action = DataAction.Set,
                Key = [key],
                TtlMillis = ttlMillis,
            }.Write(w);
        });
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(number));
    }

    private static bool Has(TypedMember member, byte key) => member.Machine.Store.TryGetRow(PrimitiveKind.Set, "stock"u8, [key], out _);

    [Fact]
    public void A_row_expires_on_time_also_under_the_next_leader()
    {
        var cluster = new TypedCluster(3);
        var client = cluster.Connect(cluster.Follower);
        var at = cluster.Follower;
        Set(client, 1, 1, 3_000);
        Set(client, 2, 2, 20_000);
        Set(client, 3, 3, 0);
        cluster.Network.Run(2_900);
        Assert.True(Has(at, 1));
        cluster.Network.Run(500);
        Assert.False(Has(at, 1));
        cluster.Leader.Kill();
        cluster.Network.Until(() => cluster.Leader is not null);
        cluster.Network.Run(14_000);
        Assert.True(Has(at, 2));
        cluster.Network.Run(3_000);
        Assert.False(Has(at, 2));
        Assert.True(Has(at, 3));
    }
}
