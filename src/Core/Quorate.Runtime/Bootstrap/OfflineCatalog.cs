using System.Text;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Changes the group catalog in the root state of a stopped member. It runs the regular catalog functions, but without a log.
/// </summary>
internal sealed class OfflineCatalog(SessionHost root)
{
    /// <summary>A session id that belongs to no client, so no response is kept for it.</summary>
    private const long NoSession = long.MaxValue;

    private long _requestNumber;

    /// <summary>
    /// Skips partition numbers and epochs, and returns the jump of all partitions. Each continues above the epochs of all groups, because
    /// its own may have been deleted and recreated with a higher epoch.
    /// </summary>
    public EpochJump SkipNumbers(uint highestEpoch, int randomOffset)
    {
        uint skipped = RecoveryEpochs.GroupJump + (uint)randomOffset;
        return new EpochJump(
            Execute(w =>
                {
                    w.Text("");
                    w.Int32(1_000 + randomOffset / 256);
                    w.UInt32(highestEpoch);
                    w.UInt32(skipped);
                })
                .UInt32(),
            skipped
        );
    }

    /// <summary>Allows a member id to hold replicas again.</summary>
    public void CancelDrain(byte member) =>
        Execute(
            w =>
            {
                w.Byte(member);
                w.Bool(false);
            },
            GroupOperation.Drain
        );

    /// <summary>Requests that the replicas be spread evenly once the cluster runs.</summary>
    public void Balance() => Execute(static w => w.Bool(true), GroupOperation.Balance);

    /// <summary>Records the recovery of a group, and the partitions that keep their state.</summary>
    public void RecoverGroup(string group, IReadOnlyCollection<(int Partition, ClusterConfiguration Formed, ulong Term)> kept) =>
        Execute(w =>
        {
            w.Text(group);
            w.Int32(kept.Count);
            foreach (var (partition, formed, term) in kept)
            {
                w.Int32(partition);
                w.Sized(formed.Encode());
                w.UInt64(term);
            }
        });

    /// <summary>Runs the operation, and returns the fields of its answer.</summary>
    private ByteReader Execute(Action<ByteWriter> arguments, GroupOperation operation = GroupOperation.BeginAnew)
    {
        var request = new ByteWriter(256);
        var transaction = new ByteWriter(256);
        var result = new ByteWriter(64);
        request.Int32(PrimitiveRequest.Marker);
        request.Int64(++_requestNumber);
        request.Int64(_requestNumber - 1);
        request.Byte((byte)PrimitiveKind.Groups);
        request.Text(GroupRow.CatalogName);
        request.Byte((byte)operation);
        arguments(request);
        long zxid = root.Table.NextZxid();
        long time = root.Table.LogTimeMillis;
        root.Machine.Prepare(
            new PrepareContext(_requestNumber, NoSession, time, Limits.MaxEntryBytes, Zxid: zxid, ClockMillis: 1),
            request.Written,
            transaction
        );
        root.Machine.Apply(
            new ApplyContext(root.AppliedIndex, zxid, time, 0, WantsResult: true),
            transaction.Written,
            OfflineEnvironment.Instance,
            result
        );
        root.Machine.ResetPending();
        var answer = new ByteReader(result.Written);
        answer.Int64();
        var code = (AnswerCode)answer.Byte();
        if (code != AnswerCode.Done)
        {
            string reason = code == AnswerCode.Invalid ? Encoding.UTF8.GetString(answer.Sized()) : code.ToString();
            throw new InvariantException("CatalogueBeginsAnew", reason);
        }
        return answer;
    }
}
