using Quorate.Transport.Tests.World;

namespace Quorate.Transport.Tests;

/// <summary>Who may not speak in a group with keys (pbft.md §17 H11).</summary>
public sealed class MeshSealedTests
{
    private const long Second = 1_000_000;

    private static void Refuses(MemoryWorld world, MemoryMember honest, MemoryMember stranger, string words)
    {
        honest.Know(stranger);
        stranger.Know(honest);
        world.Run(20 * Second);
        Assert.False(honest.Mesh.IsUp(stranger.Mesh.Identity.Self));
        Assert.False(stranger.Mesh.IsUp(honest.Mesh.Identity.Self));
        Assert.Empty(honest.Frames);
        Assert.Contains(honest.Notes, note => note.Contains(words, StringComparison.Ordinal));
        Assert.Equal(honest.Notes.Count, honest.Notes.Distinct().Count());
        Assert.InRange(honest.Notes.Count, 1, 3);
        Assert.True(honest.Mesh.Refusals > 1);
    }

    [Fact]
    public void A_member_of_another_group()
    {
        var world = new MemoryWorld(1);
        Refuses(
            world,
            world.Add(1, 101, keys: world.NewGroup()),
            world.Add(2, 102, keys: world.NewGroup()),
            "its key does not match the key that this cluster lists for member 2"
        );
    }

    [Fact]
    public void A_member_without_keys()
    {
        var world = new MemoryWorld(2);
        var (honest, plain) = (world.Add(1, 101, keys: world.NewGroup()), world.Add(2, 102));
        Refuses(world, honest, plain, "it was started without keys, but member 1 requires them");
        Assert.Contains(plain.Notes, note => note.Contains("it was started with keys, but member 2 was not", StringComparison.Ordinal));
    }

    /// <summary>1 A stranger hears a greeting. 2 It shows the same card as its own: it is that member's, but nothing can be sealed with it.</summary>
    [Fact]
    public void A_thief_of_a_card()
    {
        var world = new MemoryWorld(3);
        var book = new CardBook();
        MemoryKeys Own(MemoryMember member, MeshIdentity identity) => new(world, book, identity, member.Touch);
        var honest = world.Add(1, 101, keys: Own);
        var victim = world.Add(2, 102, keys: Own);
        victim.Kill();
        Refuses(
            world,
            honest,
            world.Add(2, 102, address: "thief:1", keys: (member, identity) =>
                new MemoryKeys(world, book, identity, member.Touch, stolen: victim.Keys!.Card)
            ),
            "cannot prove that it holds the key"
        );
        Assert.Empty(honest.Heard);
    }

    [Fact]
    public void A_directory_that_was_replaced()
    {
        var world = new MemoryWorld(4);
        var keys = world.NewGroup();
        var honest = world.Add(1, 101, keys: keys);
        honest.OnlyAdmits = 202;
        Refuses(world, honest, world.Add(2, 102, keys: keys), "this cluster lists a different data directory for member 2");
    }

    /// <summary>1 A member is replaced while it still talks. 2 It may not keep its successor out, and gets no link again.</summary>
    [Fact]
    public void A_successor_comes_in_while_the_former_one_still_talks()
    {
        var world = new MemoryWorld(8);
        var keys = world.NewGroup();
        MemoryMember honest = world.Add(1, 101, keys: keys),
            former = world.Add(2, 102, keys: keys),
            successor = world.Add(2, 202, address: "new:1", keys: keys);
        honest.Know(former);
        former.Know(honest);
        former.BeforePump = () => former.Send(1, "old");
        world.Run(Second);
        Assert.True(honest.Mesh.IsUp(new ReplicaId(2)));
        honest.OnlyAdmits = 202;
        honest.Know(successor);
        honest.Touch();
        successor.Know(honest);
        successor.Touch();
        honest.Frames.Clear();
        successor.BeforePump = () => successor.Send(1, "new");
        world.Run(5 * Second);
        Assert.True(honest.Mesh.IsUp(new ReplicaId(2)));
        Assert.True(successor.Mesh.IsUp(new ReplicaId(1)));
        Assert.False(former.Mesh.IsUp(new ReplicaId(1)));
        Assert.NotEmpty(honest.Frames);
        Assert.All(honest.Frames, f => Assert.Equal(202UL, f.From.Directory));
        Assert.Equal(1, successor.Heard.Count(word => word.StartsWith("up", StringComparison.Ordinal)));
    }

    /// <summary>What somebody on the wire can do to a frame whose checksum it makes fit again.</summary>
    private static void Bend(MemoryConnection connection, ulong how)
    {
        var output = connection.Output;
        if (output.Length == 0)
            return;
        connection.Wire = null;
        int size = Frame.HeaderBytes + BitConverter.ToInt32(output.Written);
        byte[] first = output.Written[..size].ToArray();
        switch (how % 4)
        {
            case 0:
                first[size - 1 - (int)(how / 4 % (ulong)(size - Frame.HeaderBytes - 1))] ^= 1;
                break; // another body
            case 1:
                first[Frame.HeaderBytes] = (byte)FrameKind.Session;
                break; // another kind
            case 2:
                output.Bytes(first);
                return; // twice
            case 3:
                output.Consume(size);
                return; // never
        }
        BitConverter.TryWriteBytes(first.AsSpan(4), Crc32C.Of(first.AsSpan(Frame.HeaderBytes)));
        first.CopyTo(output.WrittenMutable);
    }

    [Fact]
    public void Frames_that_are_changed_doubled_or_left_out_on_their_way_close_the_link_and_reach_nobody()
    {
        var (world, members) = MemoryWorld.Three(5, withKeys: true);
        world.Run(Second);
        int sent = 0;
        members[0].BeforePump = () => members[0].Send(2, $"frame {sent++}");
        for (int round = 0; round < 50; round++)
        {
            ulong how = (ulong)round;
            foreach (var connection in world.Connections.Where(c => c.Member == members[0] && c.Open))
                connection.Wire = c => Bend(c, how);
            members[0].Touch();
            world.Run(Second / 2);
        }
        members[0].BeforePump = null;
        world.Run(2 * Second);
        Assert.True(MeshLinkTests.AllUp(members));
        string[] heard = [.. members[1].Frames.Where(f => f.From.Id.Value == 1).Select(f => System.Text.Encoding.UTF8.GetString(f.Body))];
        Assert.True(heard.Length > 50);
        Assert.All(heard, text => Assert.Matches("^frame [0-9]+$", text));
        int[] numbers = [.. heard.Select(text => int.Parse(text[6..]))];
        Assert.Equal(numbers.Order().Distinct(), numbers);
        Assert.True(members[1].Mesh.Refusals > 10, $"{members[1].Mesh.Refusals} seals did not hold");
    }

    [Fact]
    public void A_link_that_breaks_asks_for_no_second_look_at_a_card()
    {
        var (world, members) = MemoryWorld.Three(6, withKeys: true);
        world.Run(Second);
        int asked = members.Sum(m => m.Keys!.Asked);
        for (int round = 0; round < 10; round++)
        {
            foreach (var connection in world.Connections.ToArray())
                connection.Cut();
            world.Run(2 * Second);
            Assert.True(MeshLinkTests.AllUp(members));
        }
        Assert.Equal(asked, members.Sum(m => m.Keys!.Asked));
    }

    [Fact]
    public void Nothing_of_what_is_said_can_be_read_on_the_way()
    {
        var (world, members) = MemoryWorld.Three(7, withKeys: true);
        world.Run(Second);
        var seen = new List<byte[]>();
        foreach (var connection in world.Connections)
            connection.Wire = c => seen.Add(c.Output.Written.ToArray());
        members[0].Send(2, "the password");
        world.Run(Second);
        Assert.Contains(members[1].Frames, f => f.Body.AsSpan().SequenceEqual("the password"u8));
        Assert.DoesNotContain(seen, bytes => bytes.AsSpan().IndexOf("passw"u8) >= 0);
        Assert.NotEmpty(seen);
    }
}
