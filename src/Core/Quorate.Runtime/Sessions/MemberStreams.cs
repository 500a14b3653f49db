using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Sessions;

/// <summary>What this member has received from one other member: its queued requests and its latest report.</summary>
internal sealed class MemberStream(ReplicaId member)
{
    public readonly ReplicaId Member = member;
    public readonly RequestRing Queue = new();

    /// <summary>The connections that the next heartbeat tells the member to close (sessions.md §6.2).</summary>
    public readonly List<(long Session, ulong Run, long Connection)> StaleConnections = [];

    public StreamPosition Received;
    public long Echo;
    public long ReportEcho;
    public long Link;
    public bool LowSpace;
    public long LastContact;
    public long Applied;
    public long ServeMicros;
    public ulong Settings;
    private long _report;
    private int _nextPart;
    private bool _processed;

    /// <summary>Records one part of a report. The report is echoed once all its parts have arrived in order and were processed.</summary>
    public void OnReportPart(in KeepAliveReport part, bool processed)
    {
        Applied = part.Applied;
        ServeMicros = part.ServeMicros;
        LowSpace = part.LowSpace;
        if (part.Part == 0)
        {
            _report = part.Number;
            _nextPart = 0;
            _processed = true;
        }
        _processed &= processed && part.Number == _report && part.Part == _nextPart++;
        bool complete = part.Last && _processed;
        Mutants.Swap(Mutant.ReportEchoedByPart, ref complete, processed);
        if (complete)
            ReportEcho = Math.Max(ReportEcho, part.Number);
    }

    public void ForgetReports()
    {
        ReportEcho = 0;
        _processed = false;
    }
}

/// <summary>
/// The streams of the other members, and what their reports say about disk space (storage.md §3) and serving times. A leader clears
/// them when its term begins and ends.
/// </summary>
internal sealed class MemberStreams(SessionContext context, SessionPrepare prepare)
{
    private readonly MemberStream?[] _streams = new MemberStream?[256];
    private int _end;

    public MemberStream? this[ReplicaId member] => _streams[member.Value];

    /// <summary>Gets the slots up to the highest member id seen, because they are scanned several times per turn.</summary>
    public ReadOnlySpan<MemberStream?> Known => _streams.AsSpan(0, _end);

    /// <summary>Gets a value indicating whether this member is low on disk space, or the members with space are no quorum.</summary>
    public bool IsClusterLowOnSpace =>
        context.LowSpace || QuorumSystem.Reached(context.Configuration, QuorumPhase.Write, new NotLowOnSpace(_streams)) < 1;

    /// <summary>
    /// Gets the largest ServeWithoutLeader that a member announced, up to the largest that can be configured. With PBFT that is the
    /// default, so a Byzantine member can neither keep sessions alive nor end them early by an overflow (pbft.md §17 H3).
    /// </summary>
    public long LongestServing
    {
        get
        {
            long longest = context.Options.ServeWithoutLeaderMicros;
            long max =
                context.Configuration.Rule.Kind == QuorumKind.Byzantine
                    ? Limits.ServeWithoutLeaderMicros
                    : int.MaxValue * Instant.MicrosPerMilli;
            Mutants.Swap(Mutant.PbftServingTimeTrusted, ref max, long.MaxValue);
            foreach (var stream in Known)
                longest = Math.Max(longest, Math.Min(stream?.ServeMicros ?? 0, max));
            return longest;
        }
    }

    public void Clear()
    {
#if MUTANTS
        if (Mutants.On(Mutant.QueueKeptAcrossTerms))
            return;
#endif
        Array.Clear(_streams);
    }

    /// <summary>Returns a member's stream. A new one starts at the last number that was applied or prepared.</summary>
    public MemberStream GetOrAdd(ReplicaId member)
    {
        _end = Math.Max(_end, member.Value + 1);
        return _streams[member.Value] ??= new MemberStream(member) { Received = prepare.LastPreparedOf(member.Value) };
    }

    /// <summary>Returns the sender's stream, or null if its run is outdated or the configuration does not list its directory.</summary>
    public MemberStream? ForSender(in Sender from, ulong run)
    {
        if (!context.Configuration.Names(from.Id, from.Directory))
            return null;
        var stream = GetOrAdd(from.Id);
        if (stream.Received.Directory == from.Directory && stream.Received.Run == run)
            return stream;
        if (stream.Received.Directory == from.Directory && run < stream.Received.Run)
            return null;
        stream.Received = new StreamPosition(from.Directory, run, 0); // a new directory or run starts at number 0
        stream.Queue.Reset(1);
        stream.StaleConnections.Clear();
        stream.ForgetReports();
        stream.Echo = 0; // a new run also counts its frames and links from the start
        return stream;
    }

    /// <summary>
    /// Returns the most up-to-date other voter that has disk space. Returns none if such voters are no quorum: a new leader would not
    /// help then, and leadership must not circulate among members without space.
    /// </summary>
    public ReplicaId BestVoterWithSpace()
    {
        var best = ReplicaId.None;
        if (QuorumSystem.Reached(context.Configuration, QuorumPhase.Write, new OthersWithSpace(this)) < 1)
            return best;
        foreach (var m in context.Configuration.Members)
            if (m.Voter && ReportedSpace(m) && (best.IsNone || this[m.Id]!.Applied > this[best]!.Applied))
                best = m.Id;
        return best;
    }

    private bool ReportedSpace(ConfiguredMember member) =>
        member.Id != context.Self
        && this[member.Id] is { LowSpace: false } stream
        && stream.Received.Directory == member.Directory
        && context.NowMicros - stream.LastContact < context.Options.ServeWithoutLeaderMicros;

    private readonly struct NotLowOnSpace(MemberStream?[] streams) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => streams[voter.Id.Value] is { LowSpace: true } ? 0 : 1;
    }

    private readonly struct OthersWithSpace(MemberStreams streams) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => streams.ReportedSpace(voter) ? 1 : 0;
    }
}
