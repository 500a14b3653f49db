using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Sessions;

/// <summary>Lists the sessions of a partition, and obtains descriptions of their clients from other members (sessions.md §9.3).</summary>
internal sealed class SessionInspector(SessionContext context, SessionClients clients)
{
    private const int MaxQueries = 64;
    private const long TimeoutMicros = 1_000_000;

    private readonly List<Query> _queries = [];
    private long _lastQuery;

    private sealed record Query(long Id, ReplicaId Member, long Deadline, Action<byte[]> Completed);

    public int Partition => context.Mesh.Partition;
    public IStateMachine Machine => context.Machine;

    /// <summary>Gets the sessions with the lowest unsigned ids from the specified one on, in order.</summary>
    public Session[] List(long from, int max)
    {
        Session[] page = [.. context.Table.From(from).Take(max)];
        context.Meter.Spend((long)Work.Lookup * page.Length);
        return page;
    }

    public Session? Find(long id) => context.Table.Find(id);

    /// <summary>Describes the clients at a member, as in <see cref="SessionOperation.Clients"/>, now or in a later turn.</summary>
    public void Describe(ReplicaId member, ReadOnlySpan<byte> sessions, Action<byte[]> completed)
    {
        if (member == context.Self)
            completed(DescribeLocal(sessions));
        else if (
            _queries.Count < MaxQueries
            && context.Configuration.Find(member) is not null
            && TrySend(member, SessionFrame.Describe, context.Origin.Run, ++_lastQuery, sessions)
        )
            _queries.Add(new(_lastQuery, member, context.NowMicros + TimeoutMicros, completed));
        else
            completed([]);
    }

    public void OnDescribe(in Sender from, ref ByteReader r)
    {
        ulong run = r.UInt64();
        long id = r.Int64();
        var sessions = r.Sized();
        if (sessions.Length > SessionLimits.SessionsPerPage * sizeof(long))
            r.Fail();
        if (r.Ok && context.Configuration.Names(from.Id, from.Directory))
            TrySend(from.Id, SessionFrame.Described, run, id, DescribeLocal(sessions));
    }

    public void OnDescribed(ReplicaId from, ref ByteReader r)
    {
        ulong run = r.UInt64();
        long id = r.Int64();
        var descriptions = r.Sized();
        if (descriptions.Length > SessionLimits.PageBytes)
            r.Fail();
        if (r.Ok && run == context.Origin.Run && _queries.Find(q => q.Id == id && q.Member == from) is { } query)
            Complete(query, descriptions.ToArray());
    }

    /// <summary>Ends the queries that have timed out. Heartbeats cause enough turns for this.</summary>
    public void Poll()
    {
        while (_queries.Count > 0 && _queries[0].Deadline <= context.NowMicros)
            Complete(_queries[0], []);
    }

    private void Complete(Query query, byte[] descriptions)
    {
        _queries.Remove(query);
        query.Completed(descriptions);
    }

    private byte[] DescribeLocal(ReadOnlySpan<byte> sessions)
    {
        var w = new ByteWriter(256);
        for (var r = new ByteReader(sessions); r.Remaining >= sizeof(long); )
        {
            if (clients.ConnectionOf(r.Int64()) is { } connection)
                connection.Description.Write(connection.Session, w);
        }
        return w.Written.ToArray();
    }

    private bool TrySend(ReplicaId to, SessionFrame frame, ulong run, long id, ReadOnlySpan<byte> body)
    {
        if (context.Mesh.Begin(to, FrameKind.Session) is not { } w)
            return false;
        w.Byte((byte)frame);
        w.UInt64(run);
        w.Int64(id);
        w.Sized(body);
        context.Mesh.End(to);
        return true;
    }
}
