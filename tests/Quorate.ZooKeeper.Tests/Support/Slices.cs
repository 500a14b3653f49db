using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper.Tests.Support;

/// <summary>Builds large trees without a client, and collects responses that are written in slices.</summary>
internal static class Slices
{
    public static string NameOf(int i) => "child-" + i.ToString("0000000");

    public static string[] Names(int from, int count) => [.. Enumerable.Range(from, count).Select(NameOf)];

    /// <summary>
    /// Creates a tree in which /p has the specified number of children, created in the order of their names or in reverse.
    /// </summary>
    public static TestServer ServerWith(
        int children,
        bool backwards = false,
        FrontendOptions? options = null,
        long turnWork = long.MaxValue
    )
    {
        var server = new TestServer(options, turnWork: turnWork);
        server.Connect().Create("/p");
        for (int i = 0; i < children; i++)
            server.AddNode("/p/" + NameOf(backwards ? children - 1 - i : i));
        return server;
    }

    /// <summary>Creates a node as a client of another member would.</summary>
    public static void AddNode(this TestServer server, string path, byte[]? data = null, long session = 0)
    {
        var request = new ByteWriter();
        TreeRequests.Begin(request, Identities.OfAddress("127.0.0.1"));
        TreeRequests.Create(request, TreeOp.Create, Encoding.UTF8.GetBytes(path), data, false);
        TreeRequests.Acls(request, 1);
        TreeRequests.Acl(request, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(request, session == 0 ? 0 : 1);
        server.Sessions.Apply(request.Written, session);
    }

    /// <summary>
    /// Runs turns until all long responses are complete. Returns their bytes, the number of turns, and the most bytes of one turn.
    /// </summary>
    public static (byte[] Bytes, int Turns, int Largest) Collect(this TestServer server, RawClient client, Action? turn = null)
    {
        var bytes = new List<byte>();
        int turns = 0,
            largest = 0;
        for (; turns < 20_000; turns++)
        {
            byte[] slice = client.TakeBytes();
            largest = Math.Max(largest, slice.Length);
            bytes.AddRange(slice);
            if (server.Frontend.Long.Count == 0 && slice.Length == 0 && turns > 0)
                break;
            if (turn is null)
                server.Turn();
            else
                turn();
        }
        return ([.. bytes], turns, largest);
    }

    public static List<Frame> SplitFrames(byte[] bytes)
    {
        var frames = new List<Frame>();
        for (int at = 0; at < bytes.Length; )
        {
            var r = new JuteReader(bytes.AsSpan(at));
            int length = r.Int();
            var frame = new JuteReader(bytes.AsSpan(at + 4, length));
            frames.Add(new Frame(frame.Int(), frame.Long(), frame.Int(), frame.Rest.ToArray()));
            at += 4 + length;
        }
        return frames;
    }
}
