using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// A core's local records (docs/decisions/0051). They form a second log that shares the batches and tickets of the first, but has no
/// snapshot. No peer can repair a damaged record.
/// </summary>
internal sealed partial class PartitionLog
{
    /// <summary>The bit that distinguishes a partition's record log from its main log.</summary>
    internal const int RecordsBit = 1 << 30;

    /// <summary>Records have no terms, but a log's terms must be above 0.</summary>
    private const ulong RecordTerm = 1;

    /// <summary>Gets whether this is a record log.</summary>
    internal bool HoldsRecords => (Number & RecordsBit) != 0;

    /// <summary>Gets the name of a log for damage reports.</summary>
    internal static string NameOf(int partition) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"partition {partition & ~RecordsBit}{((partition & RecordsBit) != 0 ? "'s records" : "")}"
        );

    private void ReleaseRecords(long first)
    {
        GatherFact(
            new BatchOp
            {
                Kind = OpKind.LogBegin,
                First = first - 1,
                Term = RecordTerm,
            },
            urgent: true
        );
        BeginAt(first - 1, RecordTerm);
    }

    /// <summary>Reads all records with blocking calls, oldest first. Returns false if one is unreadable.</summary>
    private bool TryReadRecords(List<Payload> into)
    {
        if (_facts.Mark.Count > 0)
            return false;
        for (long i = Map.First; i <= Map.Last; i++)
        {
            if (!TryReadNow(i, out var record))
                return false;
            into.Add(Payload.Of(record.Payload.ToArray()));
        }
        return true;
    }
}
