using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Decides whether a write is refused for lack of disk space or memory. Requests that release something are always accepted; otherwise
/// a lock that its holder has given up would stay held for as long as that client runs.
/// </summary>
internal static class CapacityRules
{
    private const string DisksFull = "the disks of the members are full";

    /// <summary>Checks a typed or gossip write before it takes effect or is numbered.</summary>
    /// <param name="sessions">The partition that would store it; the root for a gossip write.</param>
    /// <returns>The refusal, or <see langword="null"/> if there is space.</returns>
    public static Refusal? Check(in ClientRequest request, ISessions sessions)
    {
        bool isLogged = request.Path == RequestPath.Command;
        if (isLogged && !sessions.HasDiskSpace && NeedsDiskSpace(request))
            return new(AnswerCode.NoRoom, DisksFull);
        bool isTooLarge = isLogged && MachineCapacity.IsTooLarge(request, sessions);
        if (sessions.HasMemory && sessions.HasHeadroom && !isTooLarge)
            return null;
        var need = Max(NeedOf(request), NeedOfRecords(request));
        string? full =
            need == CapacityNeed.Data && isTooLarge
                ? sessions.RefuseForMemory(CapacityNeed.Headroom) ?? sessions.Memory!.Refuse(CapacityNeed.Headroom, sessions.Self)
                : sessions.RefuseForMemory(need);
        return full is null ? null : new(AnswerCode.NoRoom, full);
    }

    /// <summary>Repeats the check for disk space at the leader. A custom primitive's request passes, because it may delete data.</summary>
    /// <returns>The reason for the refusal, or <see langword="null"/>.</returns>
    public static string? CheckNumbered(in PrimitiveRequest command, ISessions sessions)
    {
        if (sessions.HasDiskSpace || command.Kind == PrimitiveKind.Own)
            return null;
        // The client's member adds this mark after its own check, and the table of operations does not list marked codes.
        int mark = command.Kind == PrimitiveKind.Transaction ? TransactionLog.ByReader : 0;
        byte code = (byte)(command.Operation & ~mark);
        return NeedsDiskSpace(new(RequestPath.Command, command.Kind, command.Name, code, command.Arguments)) ? DisksFull : null;
    }

    /// <summary>Checks whether a request is refused while the disks are full.</summary>
    public static bool NeedsDiskSpace(in ClientRequest request)
    {
        bool frees = NeedOf(request) == CapacityNeed.None;
        Mutants.Swap(Mutant.QueueGivesBackWithRoomOnly, ref frees, frees && request.Kind <= PrimitiveKind.Election);
        return !frees;
    }

    /// <summary>Gets the greatest need among a request's row, its changes and its parts. It decodes the arguments.</summary>
    public static CapacityNeed NeedOf(in ClientRequest request)
    {
        var need = NeedOfOne(request);
        var parts = request.Parts();
        for (int left = parts.Int32(); left > 0 && parts.Ok; left--)
            need = Max(need, NeedOfOne(ClientRequest.ReadPart(ref parts)));
        return parts.Ok ? need : CapacityNeed.Data;
    }

    /// <summary>
    /// Gets the memory that a transaction needs for the rows that record it, even if its parts only delete (transactions.md §7).
    /// A full disk does not refuse these rows.
    /// </summary>
    private static CapacityNeed NeedOfRecords(in ClientRequest request)
    {
        if (request is not { Path: RequestPath.Command, Kind: PrimitiveKind.Transaction, Operation.Code: var code })
            return CapacityNeed.None;
        return (TransactionOperation)code switch
        {
            TransactionOperation.Decide => KeepsOutcome(request.Arguments) ? CapacityNeed.Data : CapacityNeed.Reserve,
            TransactionOperation.Reserve => CapacityNeed.Reserve,
            _ => CapacityNeed.None,
        };
    }

    private static bool KeepsOutcome(ReadOnlySpan<byte> decision)
    {
        var r = new ByteReader(decision);
        TransactionId.Read(ref r);
        return r.Bool();
    }

    private static CapacityNeed NeedOfOne(in ClientRequest request)
    {
        var need = Max(request.Operation?.Capacity ?? CapacityNeed.Data, request.Actions().Capacity);
        if (need != CapacityNeed.Data || request.Path != RequestPath.Command)
            return need;
        return CapacityNames.NeedOf(request.Kind, request.Name);
    }

    private static CapacityNeed Max(CapacityNeed a, CapacityNeed b) => a > b ? a : b;
}
