using Quorate.TestKit.Values;

namespace Quorate.Client.Tests.Values;

/// <summary>Requires a report for each dropped property and each missing non-nullable one, and none for a safe change.</summary>
[Trait("Tier", "Slow")]
public sealed class StoredValueSearch(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public Task A_changed_type_keeps_its_data_or_is_reported() =>
        SearchClients.JudgeAsync(
            member.Address,
            TypeGenerator.Generate((int)Amounts.Seeds(27, 900), MemberKind.PlainData).Where(change => change.Change != Change.AddView),
            JudgeAsync<object, object>,
            type => type
        );

    private static async Task JudgeAsync<TOld, TNew>(TypeChange change, LoggedClient logged)
    {
        var (draft, name) = (change.Draft, Guid.NewGuid().ToString("N"));
        await logged.Client.GetMap<int, TOld>(name).SetAsync(1, (TOld)change.CreateValue());

        string? seen = null;
        var (isRefused, reports) = await RunAsync(logged, name, async () =>
            seen = TypeChange.Observe((await logged.Client.GetMap<int, TNew>(name).GetAsync(1))!.Value!)
        );
        if (LacksValue(draft))
            Assert.True(reports.Names(draft.New!.Name) && (isRefused || !logged.IsStrict()), $"Saw [{seen}], reported [{reports}]");
        else if (!IsUndetectable(draft) && !(draft.Change == Change.Retype && isRefused && reports.Names(draft.Old!.Name)))
            Assert.Equal((change.Expected, ""), (seen, reports));
        if (isRefused)
            return;

        bool drops = draft.Change is Change.Remove or Change.Rename && !IsNull(draft.Old!.Kind);
        await JudgeUpdateAsync<TNew>(logged, name, draft.Seed, drops ? draft.Old!.Name : null);
        if (draft.Change == Change.AddOptional)
            await JudgeUpdateAsync<TOld>(logged, name, draft.Seed, draft.New!.Name); // an old instance in a rolling deployment
    }

    private static bool IsNull(MemberKind kind) => kind.Type.EndsWith('?');

    private static bool LacksValue(TypeDraft draft) =>
        draft.Change switch
        {
            Change.AddRequired => draft.IsRecord || draft.New!.Kind == MemberKind.Text,
            Change.Rename => !IsNull(draft.Old!.Kind),
            Change.Retype => draft.Old!.Kind == MemberKind.NoText,
            _ => false,
        };

    /// <summary>Lists the generated changes that the guide names as undetected.</summary>
    private static bool IsUndetectable(TypeDraft draft) => draft.Change == Change.InsertEnumValue || draft.New?.Kind.Name == "set";

    private static async Task JudgeUpdateAsync<T>(LoggedClient logged, string name, int seed, string? dropped)
    {
        var bytes = logged.Client.GetMap<int, byte[]>(name);
        long version = (await bytes.GetAsync(1))!.Version;
        var (isRefused, reports) = await RunAsync(logged, name, () =>
            UpdateAsync(logged.Client, logged.Client.GetMap<int, T>(name), seed / 9)
        );
        Assert.True(dropped is null ? reports is "" : reports.Names(dropped), $"The update drops [{dropped}], and reported [{reports}]");
        Assert.Equal(dropped is not null && logged.IsStrict(), isRefused);
        Assert.Equal(isRefused, version == (await bytes.GetAsync(1))!.Version);
    }

    private static async Task UpdateAsync<T>(QuorateClient client, QuorateMap<int, T> map, int way)
    {
        await (
            (way % 5) switch
            {
                0 => map.UpdateAsync(1, old => old!.Value),
                1 => client.TransactAsync(
                    async (transaction, token) => transaction.Set(map, 1, (await transaction.GetAsync(map, 1, token))!.Value)
                ),
                2 when await map.GetAsync(1) is var read => map.TryUpdateAsync(1, read!.Value, read.Version),
                3 => map.SetAsync(1, (await map.GetAsync(1))!.Value),
                _ => map.SetManyAsync([new(1, (await map.ReadAllAsync().SingleAsync()).Value)]),
            }
        );
    }

    private static async Task<(bool IsRefused, string Reports)> RunAsync(LoggedClient logged, string name, Func<Task> call)
    {
        int earlier = (await logged.WarningsAsync()).Length;
        var refusal = await Record.ExceptionAsync(call);
        Assert.True(refusal is null or QuorateStrictException or QuorateUnreadableException, refusal?.ToString());
        string reports = string.Join(' ', [refusal?.Message, .. (await logged.WarningsAsync())[earlier..]]).Trim();
        Assert.True(reports is "" || reports.Names(name), $"The report does not name the map: {reports}");
        return (refusal is not null, reports);
    }
}
