using Quorate.Protocols.Quorums;
using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Exchanges pulses with all members where there is no trusted leader (sessions.md §8). A pulse carries keep-alives, the applied index and
/// an echo of the receiver's last pulse. Echoes from a quorum are the proof that lets a member serve: any quorum that could vote its
/// sessions silent then includes a member that has received their keep-alives.
/// </summary>
internal sealed class PulseExchange(
    SessionContext context,
    KeepAliveReports reports,
    MemberStreams streams,
    OrderedSettings settings,
    SessionVouching vouching
)
{
    private const int PulsesRemembered = 64;

    private readonly long[] _sentAt = new long[PulsesRemembered];
    private long _provenAt;
    private long _provenIndex;

    public long NextPulse { get; private set; }

    /// <summary>Gets the time before which all keep-alives have reached a quorum.</summary>
    public long ConfirmedBefore => context.IsAlone ? Instant.Never : _provenAt;

    /// <summary>Sends a pulse to every connected member. Returns false if none was due.</summary>
    public bool Send()
    {
        if (context.NowMicros < NextPulse)
            return false;
        NextPulse = context.NowMicros + 4 * context.Options.HeartbeatMicros;
        reports.BeginReport();
        reports.RenewReported();
        _sentAt[reports.Number % PulsesRemembered] = context.NowMicros;
        ulong fingerprint = settings.OwnFingerprint;
        foreach (var m in context.Configuration.Members)
            if (m.Id != context.Self && context.Mesh.IsUp(m.Id))
                SendTo(m.Id, fingerprint);
        vouching.ResendKeys();
        UpdateProof();
        return true;
    }

    private void SendTo(ReplicaId peer, ulong fingerprint)
    {
        var theirs = streams[peer];
        int at = 0;
        for (int part = 0; part == 0 || at < reports.Count; part++)
        {
            var w = context.Mesh.Begin(peer, FrameKind.Session);
            if (w is null)
                return; // the link is full; the next pulse repeats the rest
            new Pulse
            {
                EchoRun = theirs?.Received.Run ?? 0,
                Echo = theirs?.ReportEcho ?? 0,
                Settings = fingerprint,
            }.Write(w);
            at = reports.WritePart(w, part, at);
            context.Mesh.End(peer);
        }
    }

    public void OnPulse(in Sender from, ref ByteReader r)
    {
        var pulse = Pulse.Read(ref r);
        if (r.Byte() != (byte)SessionFrame.Report)
            r.Fail();
        var report = KeepAliveReport.Read(ref r);
        int count = r.Count(KeepAlive.Bytes);
        if (r.Failed || streams.ForSender(from, report.Run) is not { } stream)
            return;
        bool processed = true;
        for (int i = 0; i < count; i++)
        {
            var keepAlive = KeepAlive.Read(ref r);
            context.TryRenew(keepAlive.Session, new Attachment(from.Id.Value, report.Run, keepAlive.Connection));
            processed &= keepAlive.IsGone || !context.Table.IsRevoked(keepAlive.Session); // sessions.md §9.1
        }
        Mutants.Swap(Mutant.RevokedPulseEchoed, ref processed, true);
        stream.Settings = pulse.Settings;
        stream.LastContact = context.NowMicros;
        // Even a late pulse is echoed: its sender counts from the sending, and the sessions were renewed here no earlier than that.
        stream.OnReportPart(report, processed);
        if (pulse.EchoRun != context.Origin.Run)
            return;
        reports.OnPeerEcho(from.Id, pulse.Echo);
        UpdateProof();
    }

    /// <summary>Combines the core's status with what the pulses prove.</summary>
    public ReplicaStatus WithProof(in ReplicaStatus status) =>
        status with
        {
            MayServeUntilMicros =
                context.Table.Settings.Length == 0
                    ? 0
                    : Math.Min(
                        status.MayServeUntilMicros,
                        context.IsAlone ? Instant.Never : _provenAt + context.Options.ServeWithoutLeaderMicros
                    ),
            ProvenCommit = Math.Max(status.ProvenCommit, _provenIndex),
        };

    /// <summary>Finds the latest pulse that a quorum echoed, and the last index an honest member applied (pbft.md §17 H3).</summary>
    private void UpdateProof()
    {
        _provenAt = Math.Max(_provenAt, QuorumSystem.Reached(context.Configuration, QuorumPhase.Write, new EchoTimes(this)));
        _provenIndex = Math.Max(_provenIndex, QuorumSystem.Witnessed(context.Configuration, new AppliedIndexes(context, streams)));
    }

    private long EchoedPulseSentAt(ConfiguredMember voter)
    {
        if (voter.Id == context.Self)
            return context.NowMicros;
        long echoed = reports.EchoedBy(voter.Id);
        bool known = streams[voter.Id]?.Received.Directory == voter.Directory;
        return !known || echoed == 0 || reports.Number - echoed >= PulsesRemembered ? 0 : _sentAt[echoed % PulsesRemembered];
    }

    private readonly struct EchoTimes(PulseExchange pulses) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => pulses.EchoedPulseSentAt(voter);
    }

    private readonly struct AppliedIndexes(SessionContext context, MemberStreams streams) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == context.Self ? context.AppliedIndex : streams[voter.Id]?.Applied ?? 0;
    }
}
