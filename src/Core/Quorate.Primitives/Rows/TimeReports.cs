using System.Buffers.Binary;

namespace Quorate.Primitives;

/// <summary>Collects the running times that members report, and stores them with the logged time (primitives.md §2).</summary>
internal sealed class TimeReports
{
    // The layout of the running time row: the time, then each member's id and report since it was written.
    private const int TimeBytes = 8;
    private const int TimeReportBytes = 1 + 8;

    private readonly List<(byte Member, long Running)> _reports = []; // for the current request

    /// <summary>Prepares the row of the running time.</summary>
    public void WriteTime(PendingRows pending, long now, bool hasAdvanced, long version)
    {
        int reports = hasAdvanced ? 0 : _reports.Count; // reports are valid only until the logged value advances
        Span<byte> value = stackalloc byte[TimeBytes + reports * TimeReportBytes];
        BinaryPrimitives.WriteInt64LittleEndian(value, now);
        for (int i = 0; i < reports; i++)
        {
            var report = value[(TimeBytes + i * TimeReportBytes)..];
            report[0] = _reports[i].Member;
            BinaryPrimitives.WriteInt64LittleEndian(report[1..], _reports[i].Running);
        }
        pending.Put(RowKeys.RunningTime, value, 0, RowFlags.None, default, version);
    }

    /// <summary>
    /// Adds this report and returns the time that at least one correct member has reached. The Byzantine members alone can neither expire a
    /// row nor keep it alive.
    /// </summary>
    public long Witnessed(RowTable applied, in PrepareContext context, long asked)
    {
        _reports.Clear();
        int witnesses = context.Witnesses;
        Mutants.Swap(Mutant.LifeEndedByOneThatLies, ref witnesses, 1);
        if (witnesses == 1)
            return asked;
        if (applied.RunningTimeRow is not 0 and var row)
            for (var stored = applied.Value(row)[TimeBytes..]; stored.Length >= TimeReportBytes; stored = stored[TimeReportBytes..])
                if (stored[0] != context.Member)
                    _reports.Add((stored[0], BinaryPrimitives.ReadInt64LittleEndian(stored[1..])));
        _reports.Add((context.Member, asked));
        if (_reports.Count < witnesses)
            return 0;
        Span<long> counted = stackalloc long[_reports.Count];
        for (int i = 0; i < counted.Length; i++)
            counted[i] = _reports[i].Running;
        counted.Sort();
        return counted[^witnesses];
    }
}
