using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Data;
using Quorate.Runtime;
using Quorate.Shell;
using Quorate.Wire;

namespace Quorate.Http.Topology;

/// <summary>Serves the groups and their replicas from what this member knows. It sends no request, so it needs no quorum.</summary>
internal sealed class TopologyApi(QuorateMember host)
{
    /// <summary>A page of groups ends once it covers this many partitions, which bounds its time on the event loop.</summary>
    private const int PartitionsPerPage = 2 * GroupRow.MaxPartitions;

    private static readonly TimeSpan s_maxAge = TimeSpan.FromMilliseconds(500);
    private static readonly StringComparer s_names = StringComparer.OrdinalIgnoreCase;

    // All callers share recent grids, so more consoles add no surveys. Only the event loop uses these fields.
    private readonly Dictionary<string, GroupGrid> _grids = new(s_names);
    private long _clearedAt;

    public IReadOnlyList<HttpRoute> Routes =>
        [
            new("/api/topology", context => Reply.HandleAsync(context, 503, () => GroupsAsync(context))),
            new("/api/topology/partitions", context => Reply.HandleAsync(context, 503, () => PartitionsAsync(context))),
        ];

    private async Task GroupsAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var from = query["from"].ToString();
        var limit = MapApi.LimitOf(query["limit"].ToString());
        var list = await host.QueryAsync(member => List(member, from, limit), context.RequestAborted).ConfigureAwait(false);
        await SendAsync(context, list, TopologyJson.Default.GroupList).ConfigureAwait(false);
    }

    private async Task PartitionsAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var from = JsonPage.NumberFrom(context);
        var limit = MapApi.LimitOf(query["limit"].ToString());
        string name = query["group"].ToString() is { Length: > 0 } named ? named : GroupRow.DefaultName;
        bool onlyProblems = query["problems"].ToString() switch
        {
            "" or "false" => false,
            "true" => true,
            _ => throw new FormatException("problems: it must be true or false"),
        };
        if (await host.QueryAsync(member => Find(member, name), context.RequestAborted).ConfigureAwait(false) is not { } grid)
        {
            await Reply.ErrorAsync(context, 404, $"this member knows no group named '{name}'").ConfigureAwait(false);
            return;
        }
        PartitionRow[] rest = [.. grid.Partitions.Where(p => p.Number >= from && (!onlyProblems || p.NeedsAttention))];
        string? next = rest.ElementAtOrDefault(limit)?.Number.ToString(CultureInfo.InvariantCulture);
        await SendAsync(context, grid with { Partitions = [.. rest.Take(limit)], Next = next }, TopologyJson.Default.GroupGrid)
            .ConfigureAwait(false);
    }

    private GroupList List(Member member, string from, int limit)
    {
        List<GroupSummary> groups = from.Length == 0 ? [GridOf(member, null).Group] : [];
        int partitions = 0;
        foreach (var row in RowsOf(member).Where(row => s_names.Compare(row.Name, from) >= 0).OrderBy(static row => row.Name, s_names))
        {
            if (groups.Count == limit || partitions >= PartitionsPerPage)
                return new(host.Options.Id, member.Serving, groups, row.Name);
            groups.Add(GridOf(member, row).Group);
            partitions += Math.Max(1, row.PartitionCount);
        }
        return new GroupList(host.Options.Id, member.Serving, groups, null);
    }

    private GroupGrid? Find(Member member, string name) =>
        s_names.Equals(name, GroupRow.DefaultName) ? GridOf(member, null)
        : RowsOf(member).FirstOrDefault(row => s_names.Equals(row.Name, name)) is { } found ? GridOf(member, found)
        : null;

    /// <summary>Gets a recent grid of a group, or of the default group if <paramref name="row"/> is null.</summary>
    private GroupGrid GridOf(Member member, GroupRow? row)
    {
        if (Stopwatch.GetElapsedTime(_clearedAt) > s_maxAge)
        {
            _grids.Clear();
            _clearedAt = Stopwatch.GetTimestamp();
        }
        string name = row?.Name ?? GroupRow.DefaultName;
        if (_grids.TryGetValue(name, out var recent) && recent.Serving == member.Serving)
            return recent;
        var grids = new GroupGrids(member);
        return _grids[name] = row is null ? grids.OfDefault(host.Options) : grids.Of(row);
    }

    private static IReadOnlyList<GroupRow> RowsOf(Member member) => member is { Formed: true, Groups: { } all } ? all.Catalog.Groups : [];

    private static Task SendAsync<T>(HttpContext context, T body, JsonTypeInfo<T> type) =>
        Reply.BytesAsync(context, 200, JsonSerializer.SerializeToUtf8Bytes(body, type), "application/json");
}
