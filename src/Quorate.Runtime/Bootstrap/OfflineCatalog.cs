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

    /// <summary>Skips partition numbers and epochs. Returns the highest epoch that was known before, in any group.</summary>
    public uint SkipNumbers(int leftOut, uint highestEpoch, uint epochsLeftOut) => Execute(w =>
    {
        w.Text("");
        w.Int32(leftOut);
        w.UInt32(highestEpoch);
        w.UInt32(epochsLeftOut);
    }).UInt32();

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
    private ByteReader Execute(Action<ByteWriter> arguments)
    {
        var (request, transaction, result) = (new ByteWriter(256), new ByteWriter(256), new ByteWriter(64));
        request.Int32(PrimitiveRequest.Marker);
        request.Int64(++_requestNumber);
        request.Int64(_requestNumber - 1);
        request.Byte((byte)PrimitiveKind.Groups);
        request.Text(GroupRow.CatalogName);
        request.Byte((byte)GroupOperation.BeginAnew);
        arguments(request);
        long zxid = root.Table.NextZxid(), time = root.Table.LogTimeMillis;
        root.Machine.Prepare(new PrepareContext(_requestNumber, NoSession, time, Limits.MaxEntryBytes, Zxid: zxid, ClockMillis: 1),
            request.Written,
            transaction);
        root.Machine.Apply(new ApplyContext(root.AppliedIndex, zxid, time, 0, WantsResult: true), transaction.Written,
            OfflineEnvironment.Instance,
            result);
        root.Machine.ResetPending();
        var answer = new ByteReader(result.Written);
        answer.Int64();
        if ((AnswerCode)answer.Byte() is var code && code != AnswerCode.Done)
        {
            string reason = code == AnswerCode.Invalid ? Encoding.UTF8.GetString(answer.Sized()) : code.ToString();
            throw new InvariantException("CatalogueBeginsAnew", reason);
        }
        return answer;
    }
}
