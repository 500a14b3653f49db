using System.Buffers;
using System.Text.Json;

namespace Quorate.Client.Tests.Data;

/// <summary>Tests lists against a real member.</summary>
public sealed class ListTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task Items_are_addressed_by_index_and_an_index_out_of_range_changes_nothing()
    {
        await using var client = member.Connect();
        var list = client.GetList<string>("indexes");
        Assert.Empty(await list.GetAllAsync());
        await list.AddAsync("b");
        await list.InsertAsync(0, "a");
        await list.InsertAsync(2, "c");
        await list.SetAsync(2, "d");
        await list.RemoveAtAsync(1);
        foreach (long index in new[] { -1, 2, long.MaxValue })
        {
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => list.GetAsync(index));
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => list.SetAsync(index, "x"));
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => list.RemoveAtAsync(index));
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => list.InsertAsync(index == 2 ? 3 : index, "x"));
        }
        Assert.Equal(["a", "d"], await list.GetAllAsync());
        Assert.Equal(["d"], await list.GetRangeAsync(1, 5));
        Assert.Empty(await list.GetRangeAsync(0, 0));
        Assert.Equal(("d", 2), (await list.GetAsync(1), await list.CountAsync()));
        await Assert.ThrowsAsync<QuorateUnreadableException>(() => client.GetList<int>("indexes").GetAsync(0));
        await list.DeleteAsync();
        Assert.Equal(0, await list.CountAsync());
    }

    [Fact]
    public async Task An_item_has_up_to_4_MB()
    {
        await using var client = member.Connect();
        var list = client.GetList<byte[]>("large");
        await list.AddAsync(new byte[4_180_000]);
        await list.AddAsync(new byte[4_180_000]);
        await Assert.ThrowsAsync<ArgumentException>(() => list.AddAsync(new byte[4_186_112]));
        Assert.Equal([4_180_000, 4_180_000], (await list.GetAllAsync()).Select(item => item.Length));
    }

    [Fact]
    public async Task An_earlier_holder_can_neither_read_nor_write()
    {
        await using var client = member.Connect();
        var list = client.GetList<int>("fenced");
        var first = await client.GetLock("fenced").AcquireAsync();
        var stale = list.FencedBy(new Fence(first.Fence.Name, first.Fence.Token));
        await stale.AddAsync(1);
        await first.DisposeAsync();
        await using var second = await client.GetLock("fenced").AcquireAsync();
        await list.FencedBy(second).AddAsync(2);
        await Assert.ThrowsAsync<QuorateLostException>(() => stale.RemoveAtAsync(0));
        await Assert.ThrowsAsync<QuorateLostException>(() => stale.GetAllAsync());
        Assert.Equal([1, 2], await list.GetAllAsync());
    }

    /// <summary>The reader's serializer changes the list whenever it reads the first item, which is between two pages.</summary>
    [Theory]
    [InlineData(true, 100, 1_025)]
    [InlineData(false, 9, 1_034)]
    [InlineData(false, 10, null)]
    public async Task A_read_of_several_pages_is_a_snapshot(bool appends, int changes, int? length)
    {
        await using var writer = member.Connect();
        var list = writer.GetList<int>($"pages {appends} {changes}");
        await Task.WhenAll(Enumerable.Range(0, 1_025).Select(i => list.AddAsync(i)));
        var serializer = new InterruptingSerializer(() =>
            changes-- <= 0 ? Task.CompletedTask
            : appends ? list.AddAsync(-1)
            : list.InsertAsync(1, -1)
        );
        var options = new QuorateClientOptions { ConnectionString = member.Address, Serializer = serializer };
        await using var reader = QuorateClient.Create(options);
        var reading = reader.GetList<int>(list.Name).GetAllAsync();
        if (length is null)
        {
            await Assert.ThrowsAsync<QuorateException>(() => reading);
            return;
        }
        var read = await reading;
        Assert.Equal(await list.GetRangeAsync(0, length.Value), read);
    }

    private sealed class InterruptingSerializer(Func<Task> interrupt) : QuorateSerializer
    {
        public override void Serialize<T>(T value, IBufferWriter<byte> target) => throw new NotSupportedException();

        public override T Deserialize<T>(in ReadOnlySequence<byte> source)
        {
            ReadOnlySpan<byte> bytes = source.ToArray();
            if (bytes.SequenceEqual("0"u8))
                interrupt().GetAwaiter().GetResult();
            return JsonSerializer.Deserialize<T>(bytes)!;
        }
    }
}
