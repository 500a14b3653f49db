using Quorate.Runtime.Frontends;
using Quorate.Storage;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// This member's numbered requests that it has not applied yet (sessions.md §4.3). Clients wait while the window is full.
/// </summary>
internal sealed class RequestWindow(SessionContext context) : RequestRing
{
    /// <summary>Gets or sets the capacity that the partitions of this member share, or null if there is only the root.</summary>
    public WindowShare? Share { get; set; }

    /// <summary>Gets a value indicating whether the window filled up and the frontend has yet to learn that it is open again.</summary>
    public bool WasFull { get; private set; }

    private bool IsOpen => Bytes < (Share is null ? Capacity : AllowedBytes(Share.Used - Bytes));

    private int Capacity => context.Options.WindowBytesFor(Share?.Members ?? context.Configuration.Members.Length);

    /// <summary>
    /// Determines whether the window is open. If not, the frontend is notified when it opens. A window also closes without a request of
    /// its own, when another partition takes the shared capacity or the cluster grows.
    /// </summary>
    public bool CheckOpen()
    {
        bool isOpen = IsOpen;
        WasFull |= !isOpen;
        return isOpen;
    }

    /// <summary>An empty window takes any one request. Without this limit, 64 partitions would hold 64 large requests at once.</summary>
    public bool Accepts(int bytes) => IsOpen && (Share is null || bytes <= Capacity / 64 || Share.Used - Share.Stalled < Capacity / 4 * 5);

    private long AllowedBytes(long others)
    {
        long free = Capacity - others;
        long share = Math.Max(1, free / 2);
        Mutants.Swap(Mutant.WindowTakenWhole, ref share, free);
        return share;
    }

    /// <summary>Gives a client's request the next number of the stream.</summary>
    public void Submit(SessionConnection connection, CommandKind kind, ReadOnlySpan<byte> header, ReadOnlySpan<byte> body)
    {
        long number = Add(kind, header, body, connection);
        this[number].SubmittedAt = unchecked((uint)context.NowMicros);
        connection.Unapplied++;
        if (Share is not null)
            Share.Used += header.Length + body.Length;
        if (!IsOpen)
            WasFull = true;
    }

    /// <summary>Gets the time at which the oldest request was submitted, if that was within the last 71 minutes.</summary>
    public long FirstSubmittedAt => context.NowMicros - unchecked((uint)context.NowMicros - this[FirstNumber].SubmittedAt);

    /// <summary>Resumes waiting connections if there is space again, which another partition may also have freed.</summary>
    public void NotifyIfOpened()
    {
        if (!WasFull || !IsOpen)
            return;
        WasFull = false;
        context.Frontend.WindowOpened();
    }

    /// <summary>
    /// Turns a handshake whose connection has closed into an empty request. Otherwise the old attaches of a member that was cut off would
    /// disconnect clients that have moved to other members (sessions.md §4.3).
    /// </summary>
    public void EmptyIfAbandoned(ref RequestSlot slot)
    {
        bool isAbandoned = slot.Kind is CommandKind.Open or CommandKind.Attach && slot.Connection is { IsGone: true };
        Mutants.Swap(Mutant.EmptiedAttachResentWhole, ref isAbandoned, false);
        if (!isAbandoned)
            return;
        Rules.Reached(Rule.AttachSentEmpty);
        slot.Kind = CommandKind.Empty;
        SetFirstByte(slot, (byte)CommandKind.Empty);
    }

    /// <summary>Returns the bytes to send for a request. An emptied request is only its header.</summary>
    public ReadOnlySpan<byte> BytesToSend(in RequestSlot slot) =>
        slot.Kind == CommandKind.Empty ? BytesOf(slot)[..StreamRequest.HeaderBytes] : BytesOf(slot);

    /// <summary>
    /// Drops the bodies of writes whose connections have closed. A partition without a leader must keep their numbers, but the other
    /// partitions can use the space meanwhile (partitions.md §5).
    /// </summary>
    public void EmptyAbandonedWrites()
    {
#if MUTANTS
        if (Mutants.On(Mutant.GoneWritesKeepRoom))
            return;
#endif
        for (long n = FirstNumber; n < NextNumber; n++)
        {
            ref var slot = ref this[n];
            if (slot is not { Kind: CommandKind.Write, Connection.IsGone: true })
                continue;
            slot.Kind = CommandKind.Empty;
            SetFirstByte(slot, (byte)CommandKind.Empty);
            Shorten(ref slot, StreamRequest.HeaderBytes);
        }
    }

    /// <summary>
    /// Determines whether an applied position of this member belongs to this process. One that it has not issued yet shows that its
    /// directory is an older copy, whose run number was already used (storage.md §6.5).
    /// </summary>
    public bool HasIssued(in StreamPosition position)
    {
        bool isOwn = context.IsOwn(position);
        bool isForgotten = isOwn
            ? position.Number >= NextNumber
            : position.Directory == context.Origin.Directory && DirectoryIds.IsForgotten(position.Run, context.Origin.Run);
        Mutants.Swap(Mutant.ForgottenStartUnnoticed, ref isForgotten, false);
        if (isForgotten && context.Veto.ForgottenStartWitness.IsNone)
            context.Veto.ForgottenStartWitness = FindWitness();
        return isOwn && context.Veto.ForgottenStartWitness.IsNone;
    }

    private ReplicaId FindWitness() =>
        context
            .Configuration.Members.Select(static m => m.Id)
            .Prepend(context.Status.Leader)
            .FirstOrDefault(id => !id.IsNone && id != context.Self);

    /// <summary>Continues the stream after the last number that an installed snapshot contains.</summary>
    public void ResumeAfterSnapshot()
    {
        var position = context.Table.PositionOf(context.Self.Value);
        long covered = HasIssued(position) ? position.Number : 0;
        while (Count > 0 && FirstNumber <= covered)
            RemoveFirst();
        if (Count == 0 && FirstNumber <= covered)
            Reset(covered + 1);
        FillLostNumbers(covered);
    }

    /// <summary>
    /// Handles a snapshot that lacks requests which this member had already applied (primary-backup.md §7). The next leader waits for
    /// their numbers, but the requests are gone and their clients were disconnected, so they are sent again empty (sessions.md §4.3).
    /// </summary>
    private void FillLostNumbers(long covered)
    {
        long next = NextNumber;
        if (FirstNumber <= covered + 1)
            return;
        bool fills = true;
        Mutants.Swap(Mutant.LostNumbersAwaited, ref fills, false);
        if (!fills)
            return;
        Reset(covered + 1);
        Span<byte> empty = stackalloc byte[StreamRequest.HeaderBytes];
        StreamRequest.WriteHeader(empty, CommandKind.Empty, 0, 0);
        while (NextNumber < next)
            Add(CommandKind.Empty, empty, default, null);
    }
}
