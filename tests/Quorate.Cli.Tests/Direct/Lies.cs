using Quorate.Primitives.Tree;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using static Quorate.Cli.Tests.Direct.ScriptedConnection;

namespace Quorate.Cli.Tests.Direct;

/// <summary>The scripts of a Byzantine member. A forged reply needs no agreement, so it arrives before the true ones.</summary>
internal static class Lies
{
    public static IReadOnlyDictionary<string, Action<ScriptedConnection>> All { get; } =
        new Dictionary<string, Action<ScriptedConnection>>
        {
            ["wrong values"] = c => Forge(c, WrongValue),
            ["stale values"] = Stale,
            ["forged errors"] = c => Forge(c, Error),
            ["forged end of the session"] = c => Forge(c, static _ => DirectSessions.NoSession(long.MaxValue)),
            ["forged membership change"] = c => c.Serve(r => c.Send(With(ReplyTo(r, WrongValue(r)), configuration: 7))),
            ["true digests with false results"] = c => c.Serve(r => c.Send(With(c.Forward(r), result: WrongValue(r)))),
            ["silence"] = c => c.Serve(static _ => { }),
            ["silence before the handshake"] = c => c.Ignore(),
            ["disconnects"] = c => c.Welcome(),
            ["garbage instead of the handshake"] = c => c.Socket.Send(Garbage()),
            ["garbage"] = c => c.Serve(_ => c.Socket.Send(Garbage())),
            ["authenticated garbage"] = c => c.Serve(_ => c.SendSealed(Garbage())),
            ["an unfinished frame"] = c => c.Serve(_ => c.Socket.Send([0, 0, 0x7f, 0])),
            ["a flood"] = Flood,
        };

    /// <summary>Answers every request at once, and often enough to make up any quorum if repetitions counted.</summary>
    public static void Forge(ScriptedConnection connection, Func<PbftMessage, byte[]> result, int? claimedId = null) =>
        connection.Serve(
            request =>
            {
                for (int i = 0; i < 4; i++)
                    connection.Send(ReplyTo(request, result(request)));
            },
            claimedId
        );

    /// <summary>Returns a well-formed result with version 99.</summary>
    public static byte[] WrongValue(PbftMessage request)
    {
        var w = DirectAnswer.Begin();
        if (KindOf(request) != DirectKind.Read)
            w.Byte((byte)TreeOp.SetData);
        w.Int32(TreeError.Ok);
        (default(TreeStat) with { Version = 99 }).WriteTo(w.Take(TreeStat.Size));
        return DirectAnswer.End(w, session: true, 1);
    }

    public static Reply With(Reply reply, byte[]? result = null, ulong? client = null, uint configuration = 0) =>
        new(reply.Sequence, reply.Digest, result ?? reply.Result, client ?? reply.Client, configuration);

    private static byte[] Error(PbftMessage request)
    {
        var w = DirectAnswer.Begin();
        if (KindOf(request) != DirectKind.Read)
            w.Bytes([(byte)TreeOp.Error, (byte)TreeOp.SetData]);
        w.Int32(TreeError.NoNode);
        return DirectAnswer.End(w, session: true, 1);
    }

    /// <summary>Repeats the first true result for each kind of request.</summary>
    private static void Stale(ScriptedConnection connection)
    {
        var first = new Dictionary<DirectKind, byte[]?>();
        connection.Serve(request =>
        {
            var kind = KindOf(request);
            if ((first[kind] = first.GetValueOrDefault(kind) ?? connection.Forward(request).Result) is { } old)
                connection.Send(ReplyTo(request, old));
        });
    }

    /// <summary>Sends replies without end, and reads no further request.</summary>
    private static void Flood(ScriptedConnection connection)
    {
        connection.Welcome();
        var request = connection.Receive();
        while (true)
            connection.Send(ReplyTo(request, WrongValue(request)));
    }

    private static byte[] Garbage()
    {
        byte[] bytes = new byte[3000];
        new Random(1).NextBytes(bytes);
        return bytes;
    }
}
