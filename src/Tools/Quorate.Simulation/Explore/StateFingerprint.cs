namespace Quorate.Simulation.Explore;

/// <summary>Computes a state fingerprint that does not depend on member names.</summary>
internal readonly ref struct StateFingerprint(
    ReadOnlySpan<ExploredNode> nodes,
    ReadOnlySpan<InFlightMessage> net,
    History history,
    StepBudget left,
    bool interchangeable
)
{
    private readonly ReadOnlySpan<ExploredNode> _nodes = nodes;
    private readonly ReadOnlySpan<InFlightMessage> _net = net;

    /// <summary>
    /// Sorts interchangeable members by signature, tries every order of equal ones, and returns the smallest fingerprint.
    /// </summary>
    public ulong Min()
    {
        Span<int> order = stackalloc int[_nodes.Length];
        Span<byte> names = stackalloc byte[256];
        names.Clear();
        if (!interchangeable)
        {
            for (int i = 0; i < order.Length; i++)
                order[i] = i;
            return In(order, names);
        }
        for (int i = 0; i < order.Length; i++)
        {
            int at = i;
            while (at > 0 && _nodes[order[at - 1]].Signature > _nodes[i].Signature)
            {
                order[at] = order[at - 1];
                at--;
            }
            order[at] = i;
        }
        ulong min = ulong.MaxValue;
        TryOrders(order, 0, names, ref min);
        return min;
    }

    private void TryOrders(Span<int> order, int from, Span<byte> names, ref ulong min)
    {
        if (from == order.Length)
        {
            min = Math.Min(min, In(order, names));
            return;
        }
        ulong signature = _nodes[order[from]].Signature;
        for (int i = from; i < order.Length && _nodes[order[i]].Signature == signature; i++)
        {
            (order[from], order[i]) = (order[i], order[from]);
            TryOrders(order, from + 1, names, ref min);
            (order[from], order[i]) = (order[i], order[from]);
        }
    }

    private ulong In(ReadOnlySpan<int> order, Span<byte> names)
    {
        ulong key = 0;
        for (int i = 0; i < order.Length; i++)
        {
            names[_nodes[order[i]].Id.Value] = (byte)(i + 1);
            key = key << 8 | _nodes[order[i]].Id.Value;
        }
        var print = new Fingerprint();
        print.Add(left.Packed);
        foreach (int i in order)
            print.Add(_nodes[i].Fingerprint(names, key));
        ulong flying = 0;
        foreach (var f in _net)
            flying += f.Named(names);
        print.Add(flying);
        history.AddTo(ref print, names);
        return print.Value;
    }
}
