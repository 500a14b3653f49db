using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Lets the adapters fail at once during an outage of one partition. An outage is known when no member has served the connection for an
/// adapter's timeout, or when a call has timed out and a probe that was sent then has not been answered yet.
/// </summary>
internal sealed class OutageGuard(PartitionClient client) : IOpenCall
{
    private int _isProbing;

    public void ThrowIfDown(DataRows rows, TimeSpan timeout)
    {
        if (Volatile.Read(ref _isProbing) != 0 || client.Serving.UnservedMicros >= timeout.TotalMicroseconds)
            throw client.TimedOut(rows.ToString(), timeout);
    }

    public void OnTimeout(DataRows rows)
    {
        var probe = new Probe(this, rows) { WaitsIndefinitely = true };
        Action<PartitionSession> submit = at =>
        {
            at.Track(this);
            at.Core.Queries.Submit(probe);
        };
        if (Interlocked.Exchange(ref _isProbing, 1) == 0 && !client.TryPost(probe, submit))
            OnProbeEnded();
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => Volatile.Read(ref _isProbing) != 0;

    void IOpenCall.Restart(PartitionSession at) => OnProbeEnded();

    private void OnProbeEnded() => Volatile.Write(ref _isProbing, 0);

    /// <summary>A linearizable count of no rows, which is answered only when the partition has a quorum.</summary>
    private sealed class Probe(OutageGuard guard, DataRows rows) : Query(rows.Kind, rows.NameBytes, (byte)DataOperation.Count)
    {
        protected internal override void Write(ByteWriter into)
        {
            default(FenceMark).Write(into);
            into.Sized(KeyRange.None.First);
            into.Sized(KeyRange.None.End);
        }

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => guard.OnProbeEnded();

        protected internal override void OnUnavailable(string reason) => guard.OnProbeEnded();
    }
}
