using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Finds the decisions that some partition has not finished (transactions.md §4). Clients determine how many decisions the root holds, so
/// each call examines a bounded number of rows, and the next call continues after them.
/// </summary>
/// <param name="root">The root's state, which is read as applied.</param>
internal sealed class UnfinishedDecisions(RowStore root)
{
    /// <summary>The rows that one call examines, in about a millisecond.</summary>
    public const int MaxExamined = 20_000;

    private const int MaxCollected = 1_000;

    private readonly byte[] _key = new byte[Decisions.IdBytes];
    private readonly HashSet<int> _named = [];
    private TransactionId _next;

    /// <summary>Adds the next unfinished decisions whose version is at most <paramref name="newest"/>.</summary>
    public void Collect(long newest, List<Decided> into)
    {
        Decisions.WriteKey(_key, _next);
        _next = default;
        var scan = root.RowsOf(PrimitiveKind.Transaction, TransactionLog.Key).Scan(_key);
        for (int left = MaxExamined; scan.TryNext(out var row) && Decisions.TryReadKey(row.Key, out var id); left--)
        {
            if (left == 0 || into.Count >= MaxCollected)
            {
                Mutants.Swap(Mutant.DecisionScanRestarts, ref id, default);
                _next = id;
                return;
            }
            if (row.Version > newest)
                continue;
            var partitions = Decisions.UnfinishedIn(row.Value);
            int count = Math.Min(partitions.Length / sizeof(int), Decisions.MaxPartitions); // older releases stored any list
            _named.Clear();
            for (int i = 0; i < count; i++)
            {
                int partition = BinaryPrimitives.ReadInt32LittleEndian(partitions[(i * sizeof(int))..]);
                if (_named.Add(partition))
                    into.Add(new Decided(id, partition));
            }
        }
    }
}
