using System.Net;
using Orleans.Storage;

namespace Quorate.Integrations.Tests.Silos;

/// <summary>Checks the contracts of reminders, grain storage and the grain directory.</summary>
public sealed class ProviderTests : IDisposable
{
    private static readonly GrainId s_grain = GrainId.Create("cart", "ada");

    private readonly QuorateClient _client = QuorateInMemory.Start();
    private readonly Providers _silo;

    public ProviderTests() => _silo = new Providers(_client);

    public void Dispose()
    {
        _silo.Dispose();
        _client.Dispose();
    }

    [Fact]
    public async Task A_reminder_gets_a_new_ETag_with_each_write_and_only_that_removes_it()
    {
        var start = new DateTime(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc).AddTicks(7);
        var reminder = new ReminderEntry
        {
            GrainId = s_grain,
            ReminderName = "a/b\0é",
            StartAt = start,
            Period = TimeSpan.FromDays(400),
        };
        string first = (await _silo.Reminders.UpsertRow(reminder))!;
        string second = (await _silo.Reminders.UpsertRow(reminder))!;

        var read = Assert.Single((await _silo.Reminders.ReadRows(s_grain)).Reminders);
        Assert.Equal((s_grain, "a/b\0é", start, DateTimeKind.Utc), (read.GrainId, read.ReminderName, read.StartAt, read.StartAt.Kind));
        Assert.Equal((TimeSpan.FromDays(400), second), (read.Period, read.ETag));
        Assert.False(await _silo.Reminders.RemoveRow(s_grain, read.ReminderName, first));
        Assert.False(await _silo.Reminders.RemoveRow(s_grain, read.ReminderName, "other"));
        Assert.True(await _silo.Reminders.RemoveRow(s_grain, read.ReminderName, second));
        Assert.Null(await _silo.Reminders.ReadRow(s_grain, read.ReminderName));
    }

    [Fact]
    public async Task A_range_of_reminders_excludes_its_beginning_includes_its_end_and_may_wrap()
    {
        var grains = Enumerable.Range(0, 60).Select(static n => GrainId.Create("cart", $"{n}")).ToArray();
        await Task.WhenAll(grains.Select(grain => _silo.Reminders.UpsertRow(new() { GrainId = grain, ReminderName = "" })));
        uint[] hashes = [.. grains.Select(static grain => grain.GetUniformHashCode()).Order()];
        uint[] bounds = [0, hashes[0], hashes[10], hashes[10] - 1, int.MaxValue, hashes[^1], uint.MaxValue];

        foreach (uint begin in bounds)
        foreach (uint end in bounds)
            Assert.Equal(
                hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end),
                (await _silo.Reminders.ReadRows(begin, end)).Reminders.Select(static row => row.GrainId.GetUniformHashCode()).Order()
            );
    }

    [Fact]
    public async Task State_is_written_and_cleared_only_with_its_current_ETag()
    {
        var state = new GrainState<List<int>>([1]);
        await _silo.Storage.WriteStateAsync("items", s_grain, state);
        string first = state.ETag!;
        await _silo.Storage.WriteStateAsync("items", s_grain, state);

        foreach (string? etag in (string?[])[null, first, "other"])
        {
            var stale = new GrainState<List<int>>([2], etag!);
            var conflict = await Assert.ThrowsAsync<InconsistentStateException>(() =>
                _silo.Storage.WriteStateAsync("items", s_grain, stale)
            );
            Assert.EndsWith(
                $"ServiceId=shop ProviderName=Default GrainType={s_grain.Type} GrainId={s_grain} ETag={etag}.",
                conflict.Message
            );
            await Assert.ThrowsAsync<InconsistentStateException>(() => _silo.Storage.ClearStateAsync("items", s_grain, stale));
        }
        Assert.Equal([1], (await ReadAsync(s_grain)).State);

        await _silo.Storage.ClearStateAsync("items", s_grain, state);
        await _silo.Storage.ClearStateAsync("items", s_grain, state);
        Assert.All([state, await ReadAsync(s_grain)], static one =>
            Assert.Equal((false, null, 0), (one.RecordExists, one.ETag, one.State!.Count))
        );
    }

    [Fact]
    public async Task Grains_whose_ids_print_alike_have_separate_state()
    {
        GrainId[] grains =
        [
            GrainId.Create("a/b", "c"),
            GrainId.Create("a", "b/c"),
            GrainId.Create("a", "\uFFFFFE"),
            new(GrainType.Create("a"), new IdSpan([0xFE])),
            new(GrainType.Create("a"), new IdSpan([0xFF])),
        ];

        for (int i = 0; i < grains.Length; i++)
            await _silo.Storage.WriteStateAsync("items", grains[i], new GrainState<List<int>>([i]));

        for (int i = 0; i < grains.Length; i++)
            Assert.Equal([i], (await ReadAsync(grains[i])).State);
    }

    [Fact]
    public async Task State_up_to_the_limit_of_an_entry_is_stored_and_more_is_an_error()
    {
        await _silo.Storage.WriteStateAsync("fits", s_grain, new GrainState<string>(new string('x', 4_180_000)));

        var tooLarge = new GrainState<string>(new string('x', 4_190_000));
        await Assert.ThrowsAsync<ArgumentException>(() => _silo.Storage.WriteStateAsync("large", s_grain, tooLarge));
    }

    [Fact]
    public async Task A_write_that_is_not_answered_is_not_reported_as_a_conflict()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var client = cluster.Connect(cluster.Leader);
        using var silo = new Providers(client, configure: static o => o.Timeout = TimeSpan.FromSeconds(2));
        var state = new GrainState<List<int>>([1]);
        await client.GetCounter("warm").IncrementAsync();
        await silo.Storage.WriteStateAsync("items", s_grain, state);

        cluster.Isolate(cluster.Leader);
        var failure = await Record.ExceptionAsync(() => silo.Storage.WriteStateAsync("items", s_grain, state));

        Assert.True(failure is QuorateOutcomeUnknownException or QuorateUnavailableException, $"{failure}");
    }

    [Theory, InlineData(false, false), InlineData(true, false), InlineData(false, true)]
    public async Task After_a_change_without_an_answer_only_another_writer_causes_a_conflict(bool clears, bool hasOtherWriter)
    {
        await using var direct = QuorateInMemory.Start(static _ => { }, out string address);
        await using var relay = new Relay(address);
        await using var client = QuorateClient.Create(relay.Address);
        using Providers silo = new(client),
            other = new(direct);
        GrainState<List<int>> state = new([1]),
            seen = new([]);
        await silo.Storage.WriteStateAsync("items", s_grain, state);
        using var abandon = new CancellationTokenSource();
        (relay.DropsAnswers, state.State) = (true, [2]);
        var change = clears
            ? silo.Storage.ClearStateAsync("items", s_grain, state, abandon.Token)
            : silo.Storage.WriteStateAsync("items", s_grain, state, abandon.Token);
        await Wait.UntilAsync(async () => await ReadAsync() is not [1], "the change");
        await abandon.CancelAsync();
        relay.DropsAnswers = false;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => change);
        relay.Cut();
        seen.State = [9];
        if (hasOtherWriter)
            await other.Storage.WriteStateAsync("items", s_grain, seen);

        state.State = [3];
        var failure = await Record.ExceptionAsync(() => silo.Storage.WriteStateAsync("items", s_grain, state));

        Assert.Equal(hasOtherWriter ? typeof(InconsistentStateException) : null, failure?.GetType());
        Assert.Equal([hasOtherWriter ? 9 : 3], await ReadAsync());

        async Task<List<int>> ReadAsync()
        {
            await other.Storage.ReadStateAsync("items", s_grain, seen);
            return seen.State!;
        }
    }

    [Theory]
    [InlineData("default", "is nearly used up")]
    [InlineData("state", "budget of group state")]
    public async Task A_grain_can_be_activated_reminded_and_cleared_when_state_has_filled_its_budget(string group, string reason)
    {
        await using var client = QuorateInMemory.Start(static o =>
        {
            o.Groups = "state=1:memoryBudget=4MiB";
            o.ConfigureMember = static member => member.MemoryBudget = 32 * 1024 * 1024;
        });
        using Providers silo = new(client),
            filling = new(client, configure: o => o.Group = group);
        var state = new GrainState<List<string>>([new string('x', 200_000)]);
        await filling.Storage.WriteStateAsync("items", s_grain, state);
        var full = await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int n = 0; n < 1_000; n++)
                await filling.Storage.WriteStateAsync($"{n}", s_grain, new GrainState<List<string>>(state.State!));
        });

        var address = Address(s_grain, 1);
        Assert.Equal(address, await silo.Directory.Register(address));
        Assert.NotNull(await silo.Reminders.UpsertRow(new ReminderEntry { GrainId = s_grain, ReminderName = "clear" }));
        await filling.Storage.ClearStateAsync("items", s_grain, state);

        Assert.Contains(reason, full.Message);
        Assert.False(state.RecordExists);
    }

    [Fact]
    public async Task One_activation_wins_and_only_that_one_can_be_replaced_or_unregistered()
    {
        var candidates = Enumerable.Range(1, 10).Select(static n => Address(s_grain, n)).ToArray();
        var winner = Assert.Single((await Task.WhenAll(candidates.Select(one => _silo.Directory.Register(one)))).Distinct())!;
        var loser = candidates.First(one => !one.Equals(winner));

        await _silo.Directory.Unregister(loser);
        Assert.Equal(winner, await _silo.Directory.Register(Address(s_grain, 11), loser));
        Assert.Equal(51, (await _silo.Directory.Lookup(s_grain))!.MembershipVersion.Value);
        Assert.Equal(loser, await _silo.Directory.Register(loser, winner));
        await _silo.Directory.Unregister(new GrainAddress { GrainId = s_grain, ActivationId = loser.ActivationId });
        Assert.Null(await _silo.Directory.Lookup(s_grain));
    }

    [Fact]
    public async Task The_entries_of_a_dead_silo_are_removed_and_a_failure_to_do_so_is_not_thrown()
    {
        var addresses = Enumerable.Range(0, 500).Select(static n => Address(GrainId.Create("cart", $"{n}"), 1 + n % 2)).ToArray();
        await Task.WhenAll(addresses.Select(one => _silo.Directory.Register(one)));
        using var broken = new Providers(_client, configure: static o => o.Group = "missing");

        await broken.Directory.UnregisterSilos([addresses[0].SiloAddress!]);
        await _silo.Directory.UnregisterSilos([addresses[0].SiloAddress!]);

        foreach (var address in addresses)
            Assert.Equal(address.SiloAddress!.Generation == 2 ? address : null, await _silo.Directory.Lookup(address.GrainId));
    }

    private static GrainAddress Address(GrainId grain, int generation) =>
        new()
        {
            GrainId = grain,
            ActivationId = ActivationId.NewId(),
            SiloAddress = SiloAddress.New(IPAddress.Loopback, 11111, generation),
            MembershipVersion = new(51),
        };

    private async Task<GrainState<List<int>>> ReadAsync(GrainId grain)
    {
        var state = new GrainState<List<int>>([99], "1");
        await _silo.Storage.ReadStateAsync("items", grain, state);
        return state;
    }
}
