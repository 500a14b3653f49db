namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// The last decided change of one client. Version is the number of the ballot in which it took effect, negated if it was refused. A
/// proposer's anonymous changes use <see cref="RegisterChange.FirstProposer"/> plus its ID as the client.
/// </summary>
internal readonly record struct ClientChange(ulong Client, long Sequence, long Version)
{
    public bool Refused => Version < 0;

    public long Ballot => Math.Abs(Version);
}

/// <summary>The immutable state that replicas agree on, opaque to acceptors: a value or tombstone, plus deduplication data.</summary>
internal sealed class RegisterState(bool live, long version, long previous, Payload value, ClientChange[] clients, long forgotten)
{
    public const byte Format = 1;

    /// <summary>The state of a register that was never written or has been collected.</summary>
    public static RegisterState None { get; } = new(false, 0, 0, Payload.Empty, [], 0);

    /// <summary>Whether the register has a value. Otherwise this state is a tombstone.</summary>
    public bool Live { get; } = live;

    /// <summary>The number of the ballot in which this value was computed.</summary>
    public long Version { get; } = version;

    /// <summary>The version that this one replaced, or 0.</summary>
    public long Previous { get; } = previous;

    public Payload Value { get; } = value;

    /// <summary>The last change of each client, sorted by client ID.</summary>
    public ClientChange[] Clients { get; } = clients;

    /// <summary>The newest ballot whose entry was evicted from Clients because other clients changed the register.</summary>
    public long Forgotten { get; } = forgotten;

    public bool TryFind(ulong client, out ClientChange change)
    {
        foreach (var c in Clients)
            if (c.Client == client)
            {
                change = c;
                return true;
            }
        change = default;
        return false;
    }

    /// <summary>The state after a change that takes effect in this version.</summary>
    public RegisterState Next(bool live, in Payload value, long version, ulong client, long sequence, int maxClients)
    {
        var clients = Remember(new ClientChange(client, sequence, version), maxClients, out long forgotten);
        return new RegisterState(live, version, Version, live ? value : Payload.Empty, clients, forgotten);
    }

    /// <summary>Returns the same value with a refused change recorded, so that a concurrent attempt cannot apply it later.</summary>
    public RegisterState Refuse(ulong client, long sequence, long ballot, int maxClients)
    {
        var clients = Remember(new ClientChange(client, sequence, -ballot), maxClients, out long forgotten);
        return new RegisterState(Live, Version, Previous, Value, clients, forgotten);
    }

    private ClientChange[] Remember(in ClientChange change, int maxClients, out long forgotten)
    {
        ulong client = change.Client;
        var clients = new List<ClientChange>(Clients.Length + 1);
        foreach (var c in Clients)
            if (c.Client != client)
                clients.Add(c);
        forgotten = Forgotten;
        if (clients.Count >= maxClients)
        {
            int oldest = 0;
            for (int i = 1; i < clients.Count; i++)
                if (clients[i].Ballot < clients[oldest].Ballot)
                    oldest = i;
            forgotten = Math.Max(forgotten, clients[oldest].Ballot);
            clients.RemoveAt(oldest);
        }
        int at = 0;
        while (at < clients.Count && clients[at].Client < client)
            at++;
        clients.Insert(at, change);
        return [.. clients];
    }

    public Payload Encode()
    {
        var w = new ByteWriter(40 + Value.Length + 24 * Clients.Length);
        w.Byte(Format);
        w.Bool(Live);
        w.Int64(Version);
        w.Int64(Previous);
        w.Int64(Forgotten);
        w.Sized(Value.Span);
        w.Int32(Clients.Length);
        foreach (var c in Clients)
        {
            w.UInt64(c.Client);
            w.Int64(c.Sequence);
            w.Int64(c.Version);
        }
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a state whose checksum was verified, so malformed bytes violate an invariant. Empty means no register.</summary>
    public static RegisterState Decode(in Payload payload)
    {
        if (payload.Length == 0)
            return None;
        var r = new ByteReader(payload.Span);
        byte format = r.Byte();
        bool live = r.Bool();
        long version = r.Int64();
        long previous = r.Int64();
        long forgotten = r.Int64();
        var value = Payload.Of(r.Sized().ToArray());
        var clients = new ClientChange[r.Count(24)];
        for (int i = 0; i < clients.Length; i++)
            clients[i] = new ClientChange(r.UInt64(), r.Int64(), r.Int64());
        Invariant.That(format == Format && r.Ok && r.AtEnd, "StatesReadable", "an accepted value is not a register state");
        return new RegisterState(live, version, previous, value, clients, forgotten);
    }

    /// <summary>Whether an accepted state has a value, without decoding it.</summary>
    public static bool IsLive(in Payload payload) => payload.Length > 1 && payload.Span[1] != 0;
}
