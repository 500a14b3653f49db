using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Rows with a time to live in whole members, whose clocks and chores it takes (primitives.md §2).</summary>
public class LifeTests
{
    private static void Set(RawClient client, long number, byte key, long lifeMillis)
    {
        client.Command(number, number - 1, PrimitiveKind.Set, "stock", (byte)DataOperation.Change, w =>
        {
            new FenceMark().Write(w);
            w.Int32(1);
            new DataChange
            {
                Action = DataAction.Set,
                Key = [key],
                TtlMillis = lifeMillis,
            }.Write(w);
        });
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(number));
    }

    private static bool Has(TypedMember member, byte key) => member.Machine.Store.TryGetRow(PrimitiveKind.Set, "stock"u8, [key], out _);

    [Fact]
    public void A_row_goes_when_its_time_is_over_also_under_the_next_leader()
    {
        var stage = new TypedStage(3);
        var client = stage.Connect(stage.Follower);
        var at = stage.Follower;
        Set(client, 1, 1, 3_000);
        Set(client, 2, 2, 20_000);
        Set(client, 3, 3, 0);
        stage.Network.Run(2_900);
        Assert.True(Has(at, 1));
        stage.Network.Run(500);
        Assert.False(Has(at, 1));
        stage.Leader.Kill();
        stage.Network.Until(() => stage.Leader is not null);
        stage.Network.Run(10_000);
        Assert.True(Has(at, 2));
        stage.Network.Run(15_000);
        Assert.False(Has(at, 2));
        Assert.True(Has(at, 3));
    }
}
