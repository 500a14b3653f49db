namespace Quorate.Transport;

/// <summary>Decides whether a handshake may become a link, and words the refusals. README.md lists the rules.</summary>
internal static class HandshakeRules
{
    private const string Replaced = "has an id that belongs to another data directory";

    public static bool AreDifferentClusters(ulong first, ulong second) => first != 0 && second != 0 && first != second;

    /// <summary>Determines whether either direction of a peer's link leads to another cluster.</summary>
    public static bool IsOfOtherCluster(MeshIdentity own, Peer peer)
    {
        bool isOther = AreDifferentClusters(own.ClusterId, peer.Cluster) || AreDifferentClusters(own.ClusterId, peer.Out?.Cluster ?? 0);
        Mutants.Swap(Mutant.LinksOutliveJoining, ref isOther, false);
        return isOther;
    }

    /// <summary>Returns why a member refuses a hello, or the default value if its identity allows the link.</summary>
    public static (RefusalReason Reason, string Text) ValidateHello(MeshIdentity own, in HandshakeMessage theirs, IMeshHandler handler)
    {
        int self = own.Self.Value;
        if (theirs.Format > own.FormatNumber)
            return (RefusalReason.NewerFormat, $"it uses format {theirs.Format}, but member {self} supports at most {own.FormatNumber}");
        if (theirs.Target != own.Self && handler.AssignsIds) // the caller may be this member, which dials its predecessor
            return (RefusalReason.WrongTarget, $"it dialed member {theirs.Target.Value}, whose address now belongs to member {self}");
        if (theirs.Id == own.Self)
            return (
                RefusalReason.DuplicateId,
                theirs.Directory == own.Directory
                    ? "it dialed its own address"
                    : $"it has the same id as member {self} but a different data directory"
            );
        if (theirs.Target != own.Self)
            return (
                RefusalReason.WrongTarget,
                $"it dialed member {theirs.Target.Value}, but reached member {self}: the member lists differ"
            );
        return AreDifferentClusters(own.ClusterId, theirs.Cluster) ? (RefusalReason.OtherCluster, "it " + DescribeClusters(own, theirs))
            : handler.IsReplaced(theirs.Id, theirs.Directory) ? (RefusalReason.WrongTarget, "it " + Replaced)
            : default;
    }

    /// <summary>Returns the severity of a refusal. Where the cluster assigns the ids, addresses and ids routinely change owners.</summary>
    public static Severity SeverityOf(RefusalReason reason, IMeshHandler handler) =>
        reason == RefusalReason.WrongTarget && handler.AssignsIds ? Severity.Info : Severity.Warning;

    /// <summary>Returns why a response is not that of the dialed member, or <see langword="null"/>.</summary>
    public static string? ValidateWelcome(MeshIdentity own, Peer peer, in HandshakeMessage theirs, IMeshHandler handler, long now) =>
        theirs.Format > own.FormatNumber ? $"uses format {theirs.Format}, but this member supports at most {own.FormatNumber}"
        : theirs.Id != peer.Id ? $"was expected at {peer.Address}, but member {theirs.Id.Value} answered: the member lists differ"
        : AreDifferentClusters(own.ClusterId, theirs.Cluster) ? DescribeClusters(own, theirs)
        : handler.IsReplaced(theirs.Id, theirs.Directory) ? Replaced
        : FindRival(peer, theirs, now) is { RemoteHandshake: var current } && Succeeds(current, theirs, handler)
            ? DescribeFormerProcess(current.Address, peer.Address)
        : null;

    private static string DescribeFormerProcess(string advertised, string? dialed) =>
        advertised == dialed
            ? $"has been started again elsewhere, but its former process still answers at {dialed}"
            : $"has moved to {advertised}, but its former process still answers at {dialed}";

    /// <summary>Determines whether a caller takes the link from a process with the same directory id that is still sending.</summary>
    public static bool Displaces(Peer peer, in HandshakeMessage caller, IMeshHandler handler) =>
        (handler.IsOlderCopy(peer.Id) && peer.Listed.Contains(caller.Address)) || Succeeds(caller, peer.In!.RemoteHandshake, handler);

    /// <summary>Determines whether, of two processes with one directory id, only the second precedes the newest accepted start.</summary>
    public static bool Succeeds(in HandshakeMessage first, in HandshakeMessage second, IMeshHandler handler) =>
        first.Directory == second.Directory && handler.IsOutdated(second) && !handler.IsOutdated(first);

    /// <summary>
    /// Finds the incoming link of another process with the same member id that has sent recently. There is no such rival if the new process
    /// is the one that answers at the member's address.
    /// </summary>
    public static IncomingLink? FindRival(Peer? peer, in HandshakeMessage theirs, long now)
    {
        if (peer?.In is not { } other || now - other.LastReceivedAt >= LinkLimits.DuplicateMicros)
            return null;
        var process = (theirs.Directory, theirs.Run);
        bool isDialed = peer.IsEstablished && (peer.Out!.Directory, peer.Out.Run) == process;
        return isDialed || (other.Sender.Directory, other.Run) == process ? null : other;
    }

    /// <summary>
    /// Determines whether a connection comes from a second process with the directory id of one that is still sending, and must not replace
    /// it. Copies that were started equally often have the same run, and differ only in their host or their addresses.
    /// </summary>
    public static bool IsCopy(Peer peer, IncomingLink link, long now)
    {
        var theirs = link.RemoteHandshake;
        if (peer.In is not { } other || other.Sender.Directory != theirs.Directory)
            return false;
        if (other.Run != theirs.Run)
            return FindRival(peer, theirs, now) is not null;
        if (now - other.LastReceivedAt >= LinkLimits.DuplicateMicros)
            return false;
        if (!IsSameProcess(other.RemoteHandshake, theirs))
            return !peer.IsEstablished || DialsOtherProcess(peer, theirs);
        return other.Host != link.Host && peer.Address?.StartsWith(link.Host + ":", StringComparison.Ordinal) != true;
    }

    /// <summary>Determines whether a connection is an older dial of the connected process that was accepted late.</summary>
    public static bool IsLateDial(Peer peer, IncomingLink link) =>
        peer.In is { } before
        && IsSameProcess(before.RemoteHandshake, link.RemoteHandshake)
        && before.Sender.Link >= link.RemoteHandshake.Link;

    /// <summary>Determines whether another process than the caller answers at the member's address.</summary>
    public static bool DialsOtherProcess(Peer? peer, in HandshakeMessage caller) =>
        peer is { IsEstablished: true } && !IsSameProcess(peer.Out!.RemoteHandshake, caller);

    private static bool IsSameProcess(in HandshakeMessage first, in HandshakeMessage second) =>
        (first.Directory, first.Run, first.Address, first.Http) == (second.Directory, second.Run, second.Address, second.Http);

    public static string DescribeDuplicate(MeshIdentity own, ReplicaId id, bool isCopy) =>
        $"a second member {id.Value}, with {(isCopy ? "a copy of the same" : "a different")} data directory, "
        + $"is already connected to member {own.Self.Value}";

    /// <summary>The text ends with the own cluster id, which <see cref="Refusal"/> relies on for the refusals of older releases.</summary>
    private static string DescribeClusters(MeshIdentity own, in HandshakeMessage theirs) =>
        $"belongs to cluster {theirs.Cluster:x16}, but member {own.Self.Value} belongs to cluster {own.ClusterId:x16}";
}
