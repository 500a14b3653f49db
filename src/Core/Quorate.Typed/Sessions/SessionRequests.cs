using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Answers an administrator's queries about sessions, and checks the commands that revoke them (sessions.md §9).</summary>
internal static class SessionRequests
{
    /// <summary>Explains why a command must not enter this partition's log, or returns <see langword="null"/>.</summary>
    public static string? Validate(FramedConnection client, in PrimitiveRequest command) =>
        client.Frontend.Cluster.Rules.Validate(Since.Revocations)
        ?? (
            command.Operation == (byte)SessionOperation.End && LocalSession(client, command.Name) is null
                ? "The session does not belong to this partition. Its group may have been created again."
                : null
        );

    /// <summary>Answers a query. The reader is positioned after the kind. Returns false if the row store must answer instead.</summary>
    public static bool TryAnswer(FramedConnection client, long id, ByteReader r)
    {
        var name = r.Sized();
        var operation = (SessionOperation)r.Byte();
        if (operation == SessionOperation.Holders)
            return false;
        if (LocalSession(client, name) is not { } session)
            client.EndFrame(client.BeginReply(id, AnswerCode.No));
        else if (!(operation == SessionOperation.Clients ? TryDescribe(client, id, r) : TryList(client, id, operation, session, r)))
            client.RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "The arguments are malformed or exceed the size of a page.");
        return true;
    }

    private static long? LocalSession(FramedConnection client, ReadOnlySpan<byte> name) =>
        SessionId.TryParse(ClientRequest.DisplayName(name), out var id) && id.Partition == client.Sessions.Inspector!.Partition
            ? id.Number
            : null;

    private static bool TryList(FramedConnection client, long id, SessionOperation operation, long session, ByteReader r)
    {
        int max = operation == SessionOperation.List ? r.Int32() : 1;
        var cursor = operation == SessionOperation.List ? default : r.Sized();
        if (r.Failed || !r.AtEnd || max is < 1 or > SessionLimits.SessionsPerPage)
            return false;
        var resources = new SessionResources((PartitionStateMachine)client.Sessions.Inspector!.Machine);
        int start = client.BeginReply(id);
        if (operation == SessionOperation.List)
            WriteSessions(client, session, max, resources);
        else
            resources.List(session, cursor).Write(client.Out);
        client.EndFrame(start);
        client.CountBytes(resources.Work);
        return true;
    }

    private static void WriteSessions(FramedConnection client, long from, int max, SessionResources resources)
    {
        var sessions = client.Sessions.Inspector!.List(from, max + 1);
        int end = client.Out.Length + SessionLimits.PageBytes;
        int count = 0;
        for (; count < Math.Min(max, sessions.Length) && client.Out.Length + resources.Work <= end; count++)
        {
            var s = sessions[count];
            client.Out.Bool(true);
            new SessionRecord(
                s.Id,
                s.TimeoutMillis,
                s.Attached.Member,
                s.IsRevoked,
                s.Id == client.SessionId,
                resources.Sample(s.Id)
            ).Write(client.Out);
        }
        client.Out.Bool(false);
        client.Out.Bool(count < sessions.Length);
    }

    private static bool TryDescribe(FramedConnection client, long id, ByteReader r)
    {
        var member = new ReplicaId(r.Byte());
        int count = r.Count(sizeof(long));
        var sessions = r.Bytes(count * sizeof(long));
        if (r.Failed || !r.AtEnd || count > SessionLimits.SessionsPerPage)
            return false;
        if (member == client.Sessions.Self || client.Frontend.Cluster.Rules.HasAnnounced(member, Since.Revocations))
            client.Sessions.Inspector!.Describe(member, sessions, Reply);
        else
            Reply([]);
        return true;

        void Reply(byte[] descriptions)
        {
            if (!client.IsOpen)
                return;
            client.BeginOutput();
            int start = client.BeginReply(id);
            client.Out.Bytes(descriptions);
            client.EndFrame(start);
            client.FlushOutput();
        }
    }
}
