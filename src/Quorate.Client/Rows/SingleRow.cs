using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Makes conditional writes to the row of a variable or a counter, which has the empty key.</summary>
internal static class SingleRow
{
    /// <summary>
    /// Sets the row if its value, which is null for a missing row, meets a condition. The write requires the version that was read. A
    /// mismatch is decided by the read alone, so the read is linearizable in every view.
    /// </summary>
    public static async Task<bool> SetIfAsync(DataRows rows, Func<byte[]?, bool> matches, byte[] value, CancellationToken cancellationToken)
    {
        rows = rows.InThisCluster().WithReads(ReadConsistency.Linearizable);
        while (true)
        {
            var call = rows.Begin();
            call.Arguments.Sized([]);
            bool exists = await rows.RunAsync(call, DataOperation.Get, "get", cancellationToken).ConfigureAwait(false);
            var (version, stored) = exists ? Decode(call.Bytes, rows) : default;
            call.Recycle();
            if (!matches(stored))
                return false;
            if (await TrySetAsync(rows, version, value, "compare_and_set", cancellationToken).ConfigureAwait(false))
                return true;
        }
    }

    /// <summary>Sets the row if it has this version. Version 0 stands for a missing row.</summary>
    public static async Task<bool> TrySetAsync(DataRows rows, long version, byte[] value, string verb, CancellationToken cancellationToken)
    {
        var call = rows.Begin();
        var condition = version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion;
        call.Change(
            new DataChange
            {
                Action = DataAction.Set,
                Condition = condition,
                Version = version,
                Value = value,
            }
        );
        bool isSet = await rows.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isSet;
    }

    private static (long Version, byte[]? Value) Decode(ByteWriter answer, DataRows rows)
    {
        var r = new ByteReader(answer.Written);
        (long, byte[]?) row = (r.Int64(), r.Sized().ToArray());
        return r.Ok ? row : throw rows.Unreadable();
    }
}
