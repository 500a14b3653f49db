using System.Net;
using CsCheck;

namespace Quorate.Contract.Tests.Values;

/// <summary>docs/build/values.md: keys and their families.</summary>
public sealed class KeyTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Fact]
    public async Task Keys_are_read_back_in_their_order()
    {
        await CheckOrderAsync(Gen.Enum<Color>());
        await CheckOrderAsync(Gen.DateTime.Select(time => DateTime.SpecifyKind(time, DateTimeKind.Utc)));
        await CheckOrderAsync(Gen.Select(Gen.String[Gen.Char["\0\u0001ab"], 0, 3], Gen.Int[-2, 2], Gen.Long));
        await CheckOrderAsync(Gen.Select(Gen.Enum<Color>(), Gen.Select(Gen.DateOnly, Gen.ULong)));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_map_refuses_keys_of_another_family_while_it_has_entries(string group)
    {
        var client = Connect(group);
        var texts = client.GetMap<string, int>(Name);
        await client.GetMap<int, int>(Name).SetAsync(5, 1, Stop);
        await client.GetMap<long, int>(Name).SetAsync(long.MaxValue, 2, Stop);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => texts.SetAsync("6", 3, Stop));
        Assert.Contains("integer", refusal.Message);
        await Assert.ThrowsAsync<InvalidOperationException>(() => texts.TryAddAsync("6", 3, Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() => texts.RegisterAsync("6", 3, Stop));
        var counter = client.GetCounter(Names.ApartFrom(Name));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Add(counter, 1);
                    transaction.Set(texts, "6", 3);
                    return Task.CompletedTask;
                },
                Stop
            )
        );
        Assert.Equal((2, 0), (await texts.CountAsync(Stop), await counter.GetAsync(Stop)));

        await texts.DeleteAsync(Stop);
        await texts.SetAsync("6", 3, TimeSpan.FromMilliseconds(1), Stop);
        await Wait.UntilAsync(async () => await texts.CountAsync(Stop) == 0);
        await client.GetMap<Guid, int>(Name).SetAsync(Guid.Empty, 4, Stop);
    }

    [Fact]
    public async Task The_command_and_HTTP_convert_keys_by_the_recorded_family()
    {
        var map = Connect().GetMap<(string, int), string>(Name);
        await map.SetAsync(("north", 5), "bolt", Stop);
        using var http = Cluster[0].CreateHttpClient();

        Assert.Equal(0, Cluster.Run("map", "put", Name, """["north",6]""", "nut").Code);
        Assert.Equal(1, Cluster.Run("map", "put", Name, "[null,6]", "nut").Code);
        using var put = await http.PutAsync($"/api/maps/{Name}/[\"south\",-1]", new StringContent("\"pin\""), Stop);
        using var wrong = await http.PutAsync($"/api/maps/{Name}/seven", new StringContent("7"), Stop);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.BadRequest), (put.StatusCode, wrong.StatusCode));
        Assert.Equal([("north", 5), ("north", 6), ("south", -1)], await map.ReadAllAsync(Stop).Select(e => e.Key).ToListAsync(Stop));
        Assert.StartsWith("[\"north\",5]\tbolt\n", Cluster.Run("map", "list", Name).Output);
        Assert.Contains("south", await http.GetStringAsync($"/api/maps/{Name}", Stop));
    }

    [Fact]
    public async Task A_map_without_a_record_takes_a_key_type_and_records_nothing()
    {
        // A key in hexadecimal names no family, like the writes of older clients.
        Assert.Equal(0, Cluster.Run("map", "put", Name, "FF", "odd", "--key-type", "bytes").Code);
        Assert.Equal(0, Cluster.Run("map", "put", Name, "5", "bolt", "--key-type", "int").Code);
        var client = Connect();
        await client.GetMap<Guid, string>(Name).SetAsync(Guid.Empty, "accepted", Stop);
        await client.GetMap<Guid, string>(Name).RemoveAsync(Guid.Empty, Stop);
        Assert.Equal("bolt", await client.GetMap<int, string>(Name).GetValueOrDefaultAsync(5, Stop));

        var (code, _, error) = Cluster.Run("map", "list", Name);
        Assert.Equal(1, code);
        Assert.Contains("--key-type", Assert.Single(error.TrimEnd().Split('\n')));
        using var http = Cluster[0].CreateHttpClient();
        string page = await http.GetStringAsync($"/api/maps/{Name}?keyType=integer", Stop);
        Assert.Contains("\"key\":\"5\"", page);
        Assert.Contains("\"unreadableKeys\":1", page);
    }

    [Fact]
    public async Task A_key_without_a_family_is_accepted_and_does_not_hide_the_others()
    {
        var map = Connect().GetMap<Guid, int>(Name);
        var key = Guid.NewGuid();
        await map.SetAsync(key, 1, Stop);
        Assert.Equal(0, Cluster.Run("map", "put", Name, "00", "2", "--key-type", "bytes").Code);

        await using var entries = map.ReadAllAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Equal(key, (await entries.NextAsync()).Key);
        Assert.Contains(Name, (await Assert.ThrowsAsync<FormatException>(() => entries.NextAsync())).Message);
        Assert.Equal([key], (await map.FollowAsync(Stop).FirstAsync(Stop)).Keys);
    }

    private Task CheckOrderAsync<T>(Gen<T> keys)
        where T : notnull
    {
        var map = Connect().GetMap<T, int>(Name);
        var order = Comparer<T>.Default; // ordinal, because the tests run with invariant globalization
        return keys.Array[1, 20]
            .SampleAsync(
                async written =>
                {
                    await map.DeleteAsync(Stop);
                    await Task.WhenAll(written.Select(key => map.SetAsync(key, 0, Stop)));
                    Assert.Equal(
                        written.Distinct().Order(order),
                        await map.ReadAllAsync(Stop).Select(entry => entry.Key).ToListAsync(Stop)
                    );
                },
                iter: 10,
                threads: 1
            );
    }
}
