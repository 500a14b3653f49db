namespace Quorate.Client.Tests.Connected;

/// <summary>Tests the client's own rules of docs/reference/client/strict.md: each is a warning, or an error before any effect.</summary>
public sealed class StrictLevelTests(KeyedMemberFixture member) : IClassFixture<KeyedMemberFixture>
{
    private static readonly Dictionary<string, Func<QuorateClient, QuorateMap<int, int>, Task>> s_mistakes = new()
    {
        ["direct write"] = static (client, map) =>
            client.TransactAsync(async (tx, token) => await map.SetAsync(1, await tx.GetValueOrDefaultAsync(map, 1, token) + 1, token)),
        ["direct read"] = static (client, map) =>
            client.TransactAsync(async (tx, token) => tx.Set(map, 1, await map.GetValueOrDefaultAsync(1, token) + 1)),
        ["nested transaction"] = static (client, map) =>
            client.TransactAsync(
                (_, token) =>
                    client.TransactAsync(
                        async (inner, _) => inner.Set(map, 1, await inner.GetValueOrDefaultAsync(map, 1, token) + 1),
                        token
                    )
            ),
        ["overwritten registration"] = static (_, map) => map.SetAsync(0, 2),
        ["second registration"] = static (_, map) => map.RegisterAsync(0, 2),
    };

    private readonly string _name = Guid.NewGuid().ToString("n");

    public static TheoryData<string> Mistakes => [.. s_mistakes.Keys];

    [Theory, MemberData(nameof(Mistakes))]
    public async Task A_mistake_is_a_warning_or_is_refused_each_time_with_the_same_remedy(string mistake)
    {
        await using var strict = Strict();
        var map = strict.GetMap<int, int>(_name);
        var own = await map.RegisterAsync(0, 1);
        await Assert.ThrowsAsync<QuorateStrictException>(() => s_mistakes[mistake](strict, map));
        var refusal = await Assert.ThrowsAsync<QuorateStrictException>(() => s_mistakes[mistake](strict, map));
        Assert.Equal([(0, 1)], await map.ReadAllAsync().Select(static entry => (entry.Key, entry.Value)).ToListAsync());
        await own.DisposeAsync();

        await using var lenient = new LoggedClient(member.Address);
        map = lenient.Client.GetMap<int, int>(_name);
        await map.RegisterAsync(0, 1);
        await s_mistakes[mistake](lenient.Client, map);
        await lenient.AssertWarnedOnceAsync(refusal.Message);
        Assert.Equal(2, await map.ReadAllAsync().Select(static entry => entry.Value).AggregateAsync(0, static (sum, value) => sum + value));
    }

    [Fact]
    public async Task A_transaction_that_follows_a_direct_write_to_its_data_does_not_commit()
    {
        await using var strict = Strict();
        var map = strict.GetMap<int, int>(_name);
        await Assert.ThrowsAsync<QuorateStrictException>(() =>
            strict.TransactAsync(
                async (tx, token) =>
                {
                    await map.SetAsync(1, 1, token);
                    tx.Set(map, 2, 2);
                }
            )
        );
        Assert.False(await map.ContainsKeyAsync(2));
    }

    [Theory, InlineData("direct write"), InlineData("nested transaction")]
    public async Task A_refusal_that_the_callback_ignores_prevents_the_commit(string mistake)
    {
        await using var strict = Strict();
        var map = strict.GetMap<int, int>(_name);
        await Assert.ThrowsAsync<QuorateStrictException>(() =>
            strict.TransactAsync(
                async (tx, token) =>
                {
                    tx.Set(map, 2, 2);
                    await Record.ExceptionAsync(() =>
                        mistake == "direct write" ? map.SetAsync(1, 1, token) : s_mistakes[mistake](strict, map)
                    );
                }
            )
        );
        Assert.Equal(0, await map.CountAsync());
    }

    [Fact]
    public async Task A_direct_read_of_an_entry_that_the_transaction_reads_again_is_not_refused()
    {
        await using var strict = Strict();
        var map = strict.GetMap<int, int>(_name);
        await strict.TransactAsync(
            async (tx, token) =>
            {
                if (!await map.ContainsKeyAsync(1, token))
                    tx.Set(map, 1, await tx.GetValueOrDefaultAsync(map, 1, token) + 1);
            }
        );
        Assert.Equal(1, await map.GetValueOrDefaultAsync(1));
    }

    [Fact]
    public async Task A_callback_keeps_its_own_exception()
    {
        await using var strict = Strict();
        var map = strict.GetMap<int, int>(_name);
        await Assert.ThrowsAsync<DivideByZeroException>(() =>
            strict.TransactAsync(
                async (tx, token) =>
                {
                    tx.Set(map, 1, 1);
                    tx.Set(map, 2, 1 / await map.GetValueOrDefaultAsync(1, token));
                }
            )
        );
    }

    [Fact]
    public async Task A_key_can_be_registered_again_after_its_registration_has_failed_or_ended()
    {
        await using var strict = Strict();
        var map = strict.GetMap<int, int>(_name);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => map.RegisterAsync(0, 1, new(canceled: true)));
        await (await map.RegisterAsync(0, 2)).DisposeAsync();
        await using (var held = await strict.GetLock(_name).AcquireAsync())
            await map.FencedBy(held).RegisterAsync(0, 3);
        await using var last = await map.RegisterAsync(0, 4);
        Assert.Equal(4, await map.GetValueOrDefaultAsync(0));
    }

    [Fact]
    public void An_unknown_level_is_refused() =>
        Assert.Throws<QuorateConfigurationException>(() =>
            QuorateClient.Create(member.Address, static o => o.Strict = (QuorateStrictLevel)99)
        );

    [Fact]
    public async Task An_in_memory_cluster_passes_its_level_to_its_clients()
    {
        await using var client = QuorateInMemory.Start(static o => o.Strict = QuorateStrictLevel.V0_5);
        Assert.Equal(QuorateStrictLevel.V0_5, client.Context.Strict);
    }

    private QuorateClient Strict() => QuorateClient.Create(member.Address, static o => o.Strict = QuorateStrictLevel.V0_5);
}
