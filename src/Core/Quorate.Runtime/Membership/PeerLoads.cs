using System.Text;
using Quorate.Runtime.Health;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>The measurements that the host takes outside the event loop, about once per second.</summary>
/// <param name="FreeBytes">The free space on the disk of the data directory, or -1 if unknown.</param>
/// <param name="DiskBytes">The size of that disk, or -1 if unknown.</param>
/// <param name="Http">The member's HTTP address, or an empty string.</param>
internal readonly record struct MeasuredLoad(long FreeBytes, long DiskBytes, long RequestsPerSecond, string Http)
{
    /// <summary>Gets the processor usage of the process, which <see cref="FailureDetectorHost"/> announces.</summary>
    public int BusyPercent { get; init; }

    /// <summary>Gets the duration of a sync while the disk is slow, and otherwise 0.</summary>
    public long SlowSyncMicros { get; init; }

    /// <summary>Gets the Unix time at which a certificate expires that is due for renewal, or 0 if none is due.</summary>
    public long CertificateDueMillis { get; init; }

    public long MemoryBytes { get; init; }

    /// <summary>Gets the limit for <see cref="MemoryBytes"/>, or 0 if the release does not report it.</summary>
    public long MemoryBudget { get; init; }

    /// <summary>Gets the time between scheduled backups: -1 without a schedule, and 0 if the release does not report it.</summary>
    public long BackupIntervalMillis { get; init; }

    /// <summary>Gets the Unix time of the newest scheduled backup: 0 if there is none, and -1 until the files have been listed.</summary>
    public long BackupMillis { get; init; }

    public bool HasBackupFailed { get; init; }

    /// <summary>Gets the sender's <see cref="NewestBackup.Millis"/>, which the event loop adds to the measurements.</summary>
    public long ClusterBackupMillis { get; init; }

    /// <summary>Gets the sender's wall clock, which the event loop adds, or 0 if the release does not report it.</summary>
    public long WallMillis { get; init; }

    /// <summary>Gets the client connections that rely on the previous secret, or null without one or if the release does not report it.</summary>
    public int? PreviousSecretConnections { get; init; }

    /// <summary>Gets the Unix time at which a client has last authenticated with the previous secret, or 0.</summary>
    public long PreviousSecretMillis { get; init; }

    /// <summary>Lists the numbers that were added to frames and flight records over time. New ones go at the end.</summary>
    public long[] OptionalNumbers() =>
        [
            SlowSyncMicros,
            CertificateDueMillis,
            MemoryBytes,
            MemoryBudget,
            BackupIntervalMillis,
            BackupMillis,
            HasBackupFailed ? 1 : 0,
            ClusterBackupMillis,
            WallMillis,
            PreviousSecretConnections + 1L ?? 0,
            PreviousSecretMillis,
        ];

    /// <summary>Sets the <see cref="OptionalNumbers"/>. Those that an older release did not send are 0.</summary>
    public MeasuredLoad WithOptionalNumbers(long[] numbers) =>
        this with
        {
            SlowSyncMicros = numbers.ElementAtOrDefault(0),
            CertificateDueMillis = numbers.ElementAtOrDefault(1),
            MemoryBytes = numbers.ElementAtOrDefault(2),
            MemoryBudget = numbers.ElementAtOrDefault(3),
            BackupIntervalMillis = numbers.ElementAtOrDefault(4),
            BackupMillis = numbers.ElementAtOrDefault(5),
            HasBackupFailed = numbers.ElementAtOrDefault(6) != 0,
            ClusterBackupMillis = numbers.ElementAtOrDefault(7),
            WallMillis = numbers.ElementAtOrDefault(8),
            PreviousSecretConnections = numbers.ElementAtOrDefault(9) is > 0 and <= int.MaxValue and var next ? (int)next - 1 : null,
            PreviousSecretMillis = numbers.ElementAtOrDefault(10),
        };
}

/// <summary>A member's latest report of its load and disk space.</summary>
/// <param name="Applied">The newest position that it had applied.</param>
/// <param name="Behind">The number of entries that were committed here but not applied there.</param>
/// <param name="Lags">Whether it had not even applied what was committed here at its previous report.</param>
internal readonly record struct PeerLoad(MeasuredLoad Measured, int Connections, long Applied, long Behind, bool Lags);

/// <summary>
/// Exchanges load and disk space between members. A frame has a count, that many numbers, a string, and a
/// list of the partitions that the sender holds. A release skips the numbers and trailing bytes that it does not know, and release 0.1.0
/// ignores the frame.
/// </summary>
internal sealed class PeerLoads(Mesh mesh, SessionHost sessions, Instant began)
{
    // Bounds on what a faulty peer can report. Both are far above what a member can hold.
    private const long MaxPartitions = 1024;
    private const long MaxDataBytes = 1L << 48;

    private const int MaxTextBytes = 512;
    private const int MinNumbers = 5;
    private const int MaxOptionalNumbers = 32;
    private const int PartitionBytes = 20;
    private const int KeptReports = 3;
    private readonly Queue<SortedList<int, long>> _applied = new(); // by partition, at this member's last reports
    private readonly SortedList<int, (long Applied, long Bytes)>?[] _held = new SortedList<int, (long, long)>?[256];
    private readonly PeerLoad?[] _loads = new PeerLoad?[256];
    private readonly long[] _committed = new long[256];
    private readonly long[] _missingSince = new long[256];

    public ReplicaProgress Progress { get; } = new();

    public NewestBackup Backup { get; } = new(began.WallMillis);

    /// <summary>Gets a member's latest load, or <see langword="null"/> if it has not reported any.</summary>
    public PeerLoad? Of(ReplicaId peer) => _loads[peer.Value];

    /// <summary>Gets the number of partitions besides the root that a peer has reported.</summary>
    public int PartitionsOf(ReplicaId peer) => _held[peer.Value]?.Count ?? 0;

    /// <summary>Gets the wall-clock time in milliseconds since which a peer has had no link.</summary>
    public long MissingSince(ReplicaId peer) => _missingSince[peer.Value] == 0 ? began.WallMillis : _missingSince[peer.Value];

    /// <summary>
    /// Gets the number of entries that this member had applied two reports ago, and that a peer has not reported as applied; 0 if unknown.
    /// The peer cannot measure this itself, because a slow link delays the reports along with the entries.
    /// </summary>
    public long LagOf(ReplicaId peer, int partition) =>
        (partition == 0 ? Of(peer)?.Applied : Reported(peer, partition)?.Applied) is >= 0 and var applied && _applied.Count == KeptReports
            ? Math.Max(0, _applied.Peek().GetValueOrDefault(partition) - applied)
            : 0;

    /// <summary>Gets the size of a partition at the most advanced peer that serves it, or <see langword="null"/> if none does.</summary>
    public long? SizeOf(int partition) =>
        sessions
            .Configuration.Members.Select(m => Reported(m.Id, partition))
            .Where(static report => report?.Bytes >= 0)
            .MaxBy(static report => report?.Applied)
            ?.Bytes;

    private (long Applied, long Bytes)? Reported(ReplicaId peer, int partition) =>
        _held[peer.Value] is { } held && held.TryGetValue(partition, out var report) ? report : null;

    public void OnLinkDown(ReplicaId peer, Instant now)
    {
        _missingSince[peer.Value] = now.WallMillis;
        _loads[peer.Value] = null;
        _held[peer.Value] = null;
        _committed[peer.Value] = 0;
    }

    /// <summary>Sends the load to all linked peers.</summary>
    public void Send(in MeasuredLoad load, IReadOnlyList<Partition> partitions, Instant now)
    {
        Backup.Record(load.BackupMillis, now.WallMillis);
        var measured = load with { ClusterBackupMillis = Backup.Millis, WallMillis = now.WallMillis };
        var applied = _applied.Count == KeptReports ? _applied.Dequeue() : [];
        applied.Clear();
        applied[0] = sessions.AppliedIndex;
        foreach (var partition in partitions)
            applied[partition.Number] = partition.Sessions.AppliedIndex;
        _applied.Enqueue(applied);
        Progress.Sample(applied);
        _loads[sessions.Self.Value] = new PeerLoad(measured, sessions.ConnectionCount, sessions.AppliedIndex, 0, false);
        for (byte id = 1; id < 255; id++)
            if (id != sessions.Self.Value && mesh.IsUp(new ReplicaId(id)))
                Send(new ReplicaId(id), measured, partitions);
    }

    private void Send(ReplicaId peer, in MeasuredLoad measured, IReadOnlyList<Partition> partitions)
    {
        if (mesh.Begin(peer, FrameKind.Load) is not { } w)
            return;
        long[] optional = measured.OptionalNumbers();
        w.Int32(MinNumbers + optional.Length);
        w.Int64(measured.FreeBytes);
        w.Int64(measured.DiskBytes);
        w.Int64(measured.RequestsPerSecond);
        w.Int64(sessions.ConnectionCount);
        w.Int64(sessions.AppliedIndex);
        foreach (long number in optional)
            w.Int64(number);
        byte[] http = Encoding.UTF8.GetBytes(measured.Http);
        w.Sized(http.Length > MaxTextBytes ? [] : http);
        w.Int32(partitions.Count);
        foreach (var partition in partitions)
        {
            w.Int32(partition.Number);
            w.Int64(partition.Sessions.AppliedIndex);
            w.Int64(partition.Sessions.Serving ? partition.DataBytes : -1);
        }
        mesh.End(peer);
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body, long committed)
    {
        var r = new ByteReader(body);
        int count = r.Count(8);
        if (count < MinNumbers)
            return false;
        long free = r.Int64();
        long disk = r.Int64();
        long requests = r.Int64();
        long connections = r.Int64();
        long applied = r.Int64();
        var more = new ByteReader(r.Bytes((count - MinNumbers) * 8));
        long[] optional = new long[Math.Min(count - MinNumbers, MaxOptionalNumbers)];
        for (int i = 0; i < optional.Length; i++)
            optional[i] = more.Int64();
        var http = r.Sized();
        if (r.Failed || http.Length > MaxTextBytes || !ReadPartitions(from.Id, ref r))
            return false;
        Progress.OnReport(from.Id, applied, _held[from.Id.Value]!);
        long before = _committed[from.Id.Value];
        _committed[from.Id.Value] = committed;
        string where = Encoding.UTF8.GetString(http);
        // Control characters are rejected, because the address is shown on terminals.
        var measured = new MeasuredLoad(free, disk, requests, where.Any(char.IsControl) ? "" : where).WithOptionalNumbers(optional);
        Backup.Merge(measured.ClusterBackupMillis);
        sessions.Time.Clock.OnReport(from.Id, measured.WallMillis);
        _loads[from.Id.Value] = new PeerLoad(
            measured,
            (int)Math.Clamp(connections, 0, int.MaxValue),
            applied,
            Math.Max(0, committed - applied),
            applied < before
        );
        return true;
    }

    private bool ReadPartitions(ReplicaId from, ref ByteReader r)
    {
        var held = _held[from.Value] ??= [];
        held.Clear();
        int count = r.AtEnd ? 0 : r.Count(PartitionBytes);
        for (int i = 0; i < Math.Min(count, MaxPartitions); i++)
            held[r.Int32()] = (r.Int64(), Math.Clamp(r.Int64(), -1, MaxDataBytes));
        return r.Ok;
    }
}
