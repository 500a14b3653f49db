namespace Quorate.Primitives.Tree;

/// <summary>Advances counters beyond any value that may have been issued (<see cref="INumberingMachine"/>).</summary>
internal sealed partial class DataTree
{
    /// <summary>
    /// Advances the versions of all nodes, so that no sequential name and no version in a conditional write is reused. Ephemeral nodes are
    /// skipped: they have no children and will be deleted.
    /// </summary>
    public void SkipNumbers(int count)
    {
        for (int node = Root; node < _rows.Limit; node++)
        {
            if (IsFree(node))
                continue;
            if (_rows[node].Side != 0 && NodeOwner.IsSession(_sides[_rows[node].Side].Owner))
                continue;
            _digest -= StatFingerprint(node);
            ref var side = ref Side(node);
            side.Version = Above(side.Version, count);
            side.Cversion = Above(side.Cversion, count);
            side.Aversion = Above(side.Aversion, count);
            _digest += StatFingerprint(node);
        }
    }

    private static int Above(int number, int count) => (int)Math.Min(int.MaxValue, (long)number + count);
}
