using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper.Tests.Ground;

/// <summary>Large trees made without a client, and answers that come in slices.</summary>
internal static class Slices
{
    public static string NameOf(int i) => "child-" + i.ToString("0000000");

    public static string[] Names(int from, int count) => [.. Enumerable.Range(from, count).Select(NameOf)];

    /// <summary>A tree with /p and so many children, in order of their names or the other way round.</summary>
    public static FaceWorld WorldWith(int children, bool backwards = false, FrontendOptions? options = null)
    {
        var world = new FaceWorld(options);
        world.Connect().Create("/p");
        for (int i = 0; i < children; i++)
            world.Plant("/p/" + NameOf(backwards ? children - 1 - i : i));
        return world;
    }

    /// <summary>Creates a node as if another member's client had: nobody here waits for it.</summary>
    public static void Plant(this FaceWorld world, string path, byte[]? data = null, long session = 0)
    {
        var request = new ByteWriter();
        TreeRequests.Begin(request, Identities.OfAddress("127.0.0.1"));
        TreeRequests.Create(request, TreeOp.Create, Encoding.UTF8.GetBytes(path), data, false);
        TreeRequests.Acls(request, 1);
        TreeRequests.Acl(request, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(request, session == 0 ? 0 : 1);
        world.Sessions.Apply(request.Written, session);
    }

    /// <summary>Turns until nothing is left to do; what came, in how many turns, and the most that one gave.</summary>
    public static (byte[] Bytes, int Turns, int Largest) Collect(this FaceWorld world, RawClient client, Action? turn = null)
    {
        var bytes = new List<byte>();
        int turns = 0,
            largest = 0;
        for (; turns < 20_000; turns++)
        {
            byte[] slice = client.TakeBytes();
            largest = Math.Max(largest, slice.Length);
            bytes.AddRange(slice);
            if (world.Face.Long.Count == 0 && slice.Length == 0 && turns > 0)
                break;
            if (turn is null)
                world.Turn();
            else
                turn();
        }
        return ([.. bytes], turns, largest);
    }

    public static List<Frame> Cut(byte[] bytes)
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
