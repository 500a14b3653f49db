using System.Text;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests that a lease belongs to the user that has taken it (primitives.md §3).</summary>
public sealed class LeaseUserTests
{
    private readonly Partition _partition = new() { IsLeaderless = true };
    private long _number;

    [Theory]
    [InlineData("a", true, false), InlineData("", true, true), InlineData("a", false, true)]
    public void Only_its_user_ends_a_lease_even_after_the_leader_was_asked_to_resign(string user, bool isUpgraded, bool otherMayEnd)
    {
        _partition.Level = isUpgraded ? Since.LeaseUsers : Since.LeaseUsers - 1;
        long token = Run(user, WaitQueueOperation.Join, static w => WaitQueueArguments.Join(w, name: "first")).Fields.Int64();
        Assert.Equal(AnswerCode.Done, Run(user, WaitQueueOperation.Lease, w => Array.ForEach([1, token, 60_000], w.Int64)).Code);
        Assert.Equal(AnswerCode.Done, Run("b", WaitQueueOperation.Evict, static w => w.Text("first")).Code);

        Assert.Equal(otherMayEnd ? AnswerCode.Done : AnswerCode.NotAllowed, Run("b", WaitQueueOperation.Return, w => w.Int64(token)).Code);
        Assert.Equal(otherMayEnd ? AnswerCode.No : AnswerCode.Done, Run(user, WaitQueueOperation.Return, w => w.Int64(token)).Code);
    }

    private Answer Run(string user, WaitQueueOperation operation, Action<ByteWriter> arguments)
    {
        var w = new ByteWriter();
        w.Int32(PrimitiveRequest.MarkerOf(_partition.Level));
        w.Int64(++_number);
        w.Int64(0);
        w.Byte((byte)PrimitiveKind.Election);
        w.Text("report");
        w.Byte((byte)operation);
        arguments(w);
        PrimitiveRequest.AddOrigin(w, Encoding.UTF8.GetBytes(user), isFull: false);
        Answer? answer = null;
        _partition.Prepare(1, w.Written, applied => answer = applied);
        return answer!;
    }
}
