using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>Runs the regular commands of primitives on a state that no member is running, without a log.</summary>
internal sealed class OfflineCommands(SessionHost host)
{
    /// <summary>A session id that belongs to no client, so no response is kept for it.</summary>
    private const long NoSession = long.MaxValue;

    private long _requestNumber;

    /// <summary>Runs a command, and returns its answer, which begins with the <see cref="AnswerCode"/>.</summary>
    public ByteReader Execute(PrimitiveKind kind, string name, byte operation, Action<ByteWriter> arguments)
    {
        var request = new ByteWriter(256);
        var transaction = new ByteWriter(256);
        var result = new ByteWriter(64);
        request.Int32(PrimitiveRequest.Marker);
        request.Int64(++_requestNumber);
        request.Int64(_requestNumber - 1);
        request.Byte((byte)kind);
        request.Text(name);
        request.Byte(operation);
        arguments(request);
        long zxid = host.Table.NextZxid();
        long time = host.Table.LogTimeMillis;
        host.Machine.Prepare(
            new PrepareContext(_requestNumber, NoSession, time, Limits.MaxEntryBytes, Zxid: zxid, ClockMillis: 1),
            request.Written,
            transaction
        );
        host.Machine.Apply(
            new ApplyContext(host.AppliedIndex, zxid, time, 0, WantsResult: true),
            transaction.Written,
            OfflineEnvironment.Instance,
            result
        );
        host.Machine.ResetPending();
        var answer = new ByteReader(result.Written);
        answer.Int64();
        return answer;
    }
}
