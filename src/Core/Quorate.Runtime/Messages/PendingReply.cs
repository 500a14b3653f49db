namespace Quorate.Runtime.Messages;

/// <summary>A request that was delivered to a local listener.</summary>
internal readonly record struct PendingReply(ReplicaId From, ulong Number, Listener By, long Until)
{
    /// <summary>Cancels the deadline, and withdraws the listener's permission to reply.</summary>
    public void End(ulong ticket, SortedSet<(long Until, ulong Number)> deadlines)
    {
        deadlines.Remove((Until, ticket));
        By.Tickets.Remove(ticket);
    }
}
