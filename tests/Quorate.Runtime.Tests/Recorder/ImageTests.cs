using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Tests.Recorder;

/// <summary>Tests that a state image restores shared objects, the order of hash tables, and the targets of delegates.</summary>
public class ImageTests
{
    private sealed class Root
    {
        public readonly Dictionary<long, string> ByNumber = [];
        public readonly SortedDictionary<string, Root?> ByName = new(StringComparer.Ordinal);
        public readonly Queue<(int Number, string Text)> Waiting = new();
        public List<object?> Things = [];
        public UInt128 Wide;
        public long? HasValue,
            Not = 1;
        public Func<int, int>? Call;
        public byte[] Bytes = [];
        public ReadOnlyMemory<byte> Slice;
        public object? Named;
    }

    private sealed class Adder
    {
        public int By;

        public int Add(int to) => to + By;
    }

    private static T Copy<T>(T root, object named)
        where T : class
    {
        var pieces = new List<byte[]>();
        var writing = new ImageExternals();
        writing.Add("named", named);
        var writer = new ImageWriter(writing, static _ => false);
        writer.Begin(new ByteWriter(), piece =>
        {
            pieces.Add(piece.Written.ToArray());
            return new ByteWriter();
        });
        writer.Ref(root);
        pieces.Add(writer.End().Written.ToArray());
        var reading = new ImageExternals();
        reading.Add("named", named);
        int at = 0;
        var reader = new ImageReader(
            () => pieces[at++],
            reading,
            static (_, _, _) => throw new InvalidOperationException(),
            static _ => throw new InvalidOperationException()
        );
        var copy = (T)reader.Ref()!;
        reader.End();
        Assert.Equal(pieces.Count, at);
        return copy;
    }

    [Fact]
    public void An_object_graph_is_restored_unchanged()
    {
        var named = new object();
        var adder = new Adder { By = 3 };
        var root = new Root
        {
            Wide = UInt128.MaxValue - 5,
            HasValue = 7,
            Not = null,
            Call = adder.Add,
            Bytes = new byte[3_000_000],
            Named = named,
        };
        root.Bytes[2_500_000] = 9;
        root.Slice = root.Bytes.AsMemory(2_500_000, 10);
        for (long i = 0; i < 1000; i++)
            root.ByNumber.Add(i * 7919, "n" + i);
        for (long i = 0; i < 1000; i += 3)
            root.ByNumber.Remove(i * 7919);
        root.ByName.Add("self", root);
        root.ByName.Add("none", null);
        root.Waiting.Enqueue((1, "one"));
        root.Waiting.Enqueue((2, "two"));
        root.Things.AddRange([adder, adder, "text", null, new int[] { 1, 2, 3 }, new string?[] { "a", null }]);
        var copy = Copy(root, named);
        Assert.NotSame(root, copy);
        Assert.Same(named, copy.Named);
        Assert.Equal((root.Wide, 7L, null), (copy.Wide, copy.HasValue, copy.Not));
        Assert.Equal(root.ByNumber.ToList(), copy.ByNumber.ToList()); // in the same order
        Assert.Same(copy, copy.ByName["self"]);
        Assert.Equal(root.Waiting, copy.Waiting);
        Assert.Same(copy.Things[0], copy.Things[1]);
        ((Adder)copy.Things[0]!).By = 10;
        Assert.Equal(15, copy.Call!(5));
        Assert.Equal(new[] { 1, 2, 3 }, (int[])copy.Things[4]!);
        Assert.Equal(root.Bytes, copy.Bytes);
        copy.Bytes[2_500_001] = 8;
        Assert.Equal(8, copy.Slice.Span[1]);
        copy.ByNumber.Add(-1, "new");
        Assert.Equal("new", copy.ByNumber[-1]);
    }

    [Fact]
    public void The_session_table_is_restored_with_the_same_digest()
    {
        var table = new SessionTable();
        for (int i = 0; i < 100; i++)
            table.Add(1, 1000 + i, (UInt128)i << 70, new Attachment(1, 2, i));
        table.Advance(3, new StreamPosition(4, 5, 6));
        var copy = Copy(table, new object());
        Assert.Equal(table.Digest, copy.Digest);
        Assert.Equal(1042, copy.Find(SessionTable.IdOf(1, 43))!.TimeoutMillis);
    }

    [Fact]
    public void An_object_that_holds_a_socket_is_refused_with_the_name_of_its_type()
    {
        var refused = Assert.Throws<ImageException>(() =>
            Copy(
                new Root
                {
                    Named = new System.Net.Sockets.Socket(System.Net.Sockets.SocketType.Stream, System.Net.Sockets.ProtocolType.Tcp),
                },
                new object()
            )
        );
        Assert.Contains("System.Net.Sockets.Socket", refused.Message, StringComparison.Ordinal);
    }
}
