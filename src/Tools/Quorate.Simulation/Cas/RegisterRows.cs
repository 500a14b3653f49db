namespace Quorate.Simulation.Cas;

/// <summary>The host's copy of a node's registers: the latest record for each key, applied in order and treated as opaque bytes.</summary>
internal sealed class RegisterRows
{
    private readonly SortedDictionary<string, byte[]> _rows = new(StringComparer.Ordinal);

    public int Count => _rows.Count;

    public void Apply(ReadOnlySpan<byte> record)
    {
        var r = new ByteReader(record);
        string key = r.Text();
        if (r.AtEnd)
            _rows.Remove(key);
        else
            _rows[key] = record.ToArray();
    }

    public IEnumerable<Payload> Records => _rows.Values.Select(Payload.Of);

    public ulong Digest
    {
        get
        {
            var print = new Fingerprint();
            foreach (var row in _rows.Values)
                print.Add(row);
            return print.Value;
        }
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.Int32(_rows.Count);
        foreach (var row in _rows.Values)
            w.Sized(row);
        return w.Written.ToArray();
    }

    public bool Restore(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        for (int count = r.Count(4); count > 0; count--)
            Apply(r.Sized());
        return r.Ok && r.AtEnd;
    }
}
