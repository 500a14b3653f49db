using System.Text;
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
}

/// <summary>A member's latest report of its load and disk space.</summary>
/// <param name="Applied">The newest position that it had applied.</param>
/// <param name="Behind">The number of entries that were committed here but not applied there.</param>
/// <param name="Lags">Whether it had not even applied what was committed here at its previous report.</param>
internal readonly record struct PeerLoad(MeasuredLoad Measured, int Connections, long Applied, long Behind, bool Lags);

/// <summary>
/// Exchanges load and disk space between members, for status output only. A frame has a count, that many numbers, and a string. Numbers
/// that a later release appends are skipped, and release 0.1.0 ignores the frame.
/// </summary>
internal sealed class PeerLoads(Mesh mesh, SessionHost sessions, Instant began)
{
    private const int MaxTextBytes = 512, Numbers = 5;
    private readonly PeerLoad?[] _loads = new PeerLoad?[256];
    private readonly long[] _committed = new long[256], _missingSince = new long[256];

    /// <summary>Gets a member's latest load, or <see langword="null"/> if it has not reported any.</summary>
    public PeerLoad? Of(ReplicaId peer) => _loads[peer.Value];

    /// <summary>Gets the wall-clock time in milliseconds since which a peer has had no link.</summary>
    public long MissingSince(ReplicaId peer) => _missingSince[peer.Value] == 0 ? began.WallMillis : _missingSince[peer.Value];

    public void OnLinkDown(ReplicaId peer, Instant now)
    {
        _missingSince[peer.Value] = now.WallMillis;
        _loads[peer.Value] = null;
        _committed[peer.Value] = 0;
    }

    /// <summary>Sends the load to all linked peers.</summary>
    public void Send(in MeasuredLoad measured)
    {
        _loads[sessions.Self.Value] = new PeerLoad(measured, sessions.ConnectionCount, sessions.AppliedIndex, 0, false);
        for (byte id = 1; id < 255; id++)
            if (id != sessions.Self.Value && mesh.IsUp(new ReplicaId(id))) Send(new ReplicaId(id), measured);
    }

    private void Send(ReplicaId peer, in MeasuredLoad measured)
    {
        if (mesh.Begin(peer, FrameKind.Load) is not { } w) return;
        w.Int32(Numbers);
        w.Int64(measured.FreeBytes);
        w.Int64(measured.DiskBytes);
        w.Int64(measured.RequestsPerSecond);
        w.Int64(sessions.ConnectionCount);
        w.Int64(sessions.AppliedIndex);
        byte[] http = Encoding.UTF8.GetBytes(measured.Http);
        w.Sized(http.Length > MaxTextBytes ? [] : http);
        mesh.End(peer);
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body, long committed)
    {
        var r = new ByteReader(body);
        int count = r.Count(8);
        if (count < Numbers) return false;
        long free = r.Int64(), disk = r.Int64(), requests = r.Int64(), connections = r.Int64(), applied = r.Int64();
        r.Bytes((count - Numbers) * 8);
        var http = r.Sized();
        if (r.Failed || http.Length > MaxTextBytes) return false;
        long before = _committed[from.Id.Value];
        _committed[from.Id.Value] = committed;
        string where = Encoding.UTF8.GetString(http);
        // Control characters are rejected, because the address is shown on terminals.
        var measured = new MeasuredLoad(free, disk, requests, where.Any(char.IsControl) ? "" : where);
        _loads[from.Id.Value] = new PeerLoad(measured, (int)Math.Clamp(connections, 0, int.MaxValue), applied,
            Math.Max(0, committed - applied), applied < before);
        return true;
    }
}
