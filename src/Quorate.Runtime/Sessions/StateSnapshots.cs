namespace Quorate.Runtime.Sessions;

/// <summary>
/// Writes and restores snapshots as a sequence of slices: first the configuration and the session table, then the slices of the state
/// machine (storage.md §4.1).
/// </summary>
internal static class StateSnapshots
{
    public const byte HostSlice = 1;
    public const byte MachineSlice = 2;

    /// <summary>The number of sessions that one step of a restore reads, which takes about a millisecond.</summary>
    public const int SessionsPerStep = 2_000;

    public static ulong DigestOf(SessionHost sessions) => unchecked(sessions.Table.Digest + sessions.Machine.Digest);

    /// <summary>Starts a snapshot and writes its first two slices, which hold everything but the rows.</summary>
    public static void WriteFirst(SessionHost sessions, ByteWriter host, ByteWriter machine)
    {
        WriteHost(sessions, host);
        machine.Clear();
        machine.Byte(MachineSlice);
        sessions.Machine.BeginSnapshot(machine);
    }

    /// <summary>Writes the slice with the configuration and the session table.</summary>
    public static void WriteHost(SessionHost sessions, ByteWriter host) =>
        WriteHost(new ConfigurationAt(sessions.ConfigurationIndex, sessions.Configuration), sessions.Table, host);

    public static void WriteHost(ConfigurationAt at, SessionTable table, ByteWriter host)
    {
        host.Clear();
        host.Byte(HostSlice);
        host.Int64(at.Index);
        host.Sized(at.Configuration.Encode());
        table.WriteTo(host);
    }

    /// <summary>Writes the next rows. Returns true if they were the last.</summary>
    public static bool WriteNext(SessionHost sessions, int bytes, ByteWriter into)
    {
        into.Clear();
        into.Byte(MachineSlice);
        return sessions.Machine.WriteSnapshotSlice(bytes, into);
    }

    /// <summary>
    /// Restores one slice, or continues after its first <paramref name="taken"/> bytes, because a large session table takes several calls.
    /// The host's slice also sets <paramref name="configuration"/>. Returns false if the slice is malformed.
    /// </summary>
    public static bool Restore(SessionHost sessions, ReadOnlySpan<byte> slice, ref int taken, int max, ref ConfigurationAt? configuration)
    {
        if (slice.Length == 0)
            return false;
        if (slice[0] == MachineSlice)
        {
            taken = slice.Length;
            return slice.Length == 1 || sessions.Machine.RestoreSlice(slice[1..]);
        }
        if (slice[0] != HostSlice)
            return false;
        var r = new ByteReader(slice[1..]);
        long index = r.Int64();
        var members = ClusterConfiguration.Decode(r.Sized());
        if (r.Failed || members is null)
            return false;
        configuration = new ConfigurationAt(index, members);
        int table = slice.Length - r.Remaining;
        int read = Math.Max(0, taken - table);
        bool well = sessions.Table.ReadSome(slice[table..], ref read, max);
        taken = table + read;
        return well;
    }
}
