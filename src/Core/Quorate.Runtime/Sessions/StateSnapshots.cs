namespace Quorate.Runtime.Sessions;

/// <summary>
/// Writes and restores snapshots as a sequence of slices: first the configuration and the session table, then the slices of the state
/// machine (storage.md §4.1).
/// </summary>
internal static class StateSnapshots
{
    public const byte HostSlice = 1;
    public const byte MachineSlice = 2;

    /// <summary>The sessions, or the bytes of the machine, that one step of a restore reads. Either takes about a millisecond.</summary>
    public const int SessionsPerStep = 2_000,
        BytesPerStep = 128 * 1024;

    public static ulong DigestOf(SessionHost sessions) => unchecked(sessions.Table.Digest + sessions.Machine.Digest);

    /// <summary>Starts a snapshot and writes its first two slices, which hold everything but the rows.</summary>
    /// <returns>The bytes that the second slice lacks, because it is longer than about <paramref name="max"/>.</returns>
    public static int WriteFirst(SessionHost sessions, ByteWriter host, ByteWriter machine, int max = int.MaxValue)
    {
        WriteHost(sessions, host);
        machine.Clear();
        machine.Byte(MachineSlice);
        if (sessions.Machine is ISlicedMachine sliced)
            return sliced.BeginSnapshot(machine, max);
        sessions.Machine.BeginSnapshot(machine);
        return 0;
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
    /// Restores one slice, or continues after its first <paramref name="taken"/> bytes, because a large slice may take several steps.
    /// The host's slice also sets <paramref name="configuration"/>. Returns false if the slice is malformed.
    /// </summary>
    public static bool Restore(
        SessionHost sessions,
        ReadOnlySpan<byte> slice,
        ref int taken,
        bool inSteps,
        ref ConfigurationAt? configuration
    )
    {
        if (slice.Length == 0)
            return false;
        if (slice[0] == MachineSlice)
            return RestoreMachine(sessions.Machine, slice, ref taken, inSteps);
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
        bool well = sessions.Table.ReadSome(slice[table..], ref read, inSteps ? SessionsPerStep : int.MaxValue);
        taken = table + read;
        return well;
    }

    private static bool RestoreMachine(IStateMachine machine, ReadOnlySpan<byte> slice, ref int taken, bool inSteps)
    {
        var rest = slice[Math.Max(1, taken)..];
        taken = slice.Length;
        if (rest.IsEmpty || !inSteps || machine is not ISlicedMachine sliced)
            return rest.IsEmpty || machine.RestoreSlice(rest);
        int restored = sliced.RestoreSome(rest, BytesPerStep);
        taken -= rest.Length - restored;
        return restored >= 0;
    }
}
