using static Quorate.Growth.Tests.Cases.Data;
using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of listings, of the administration of sessions, and of the catalog of groups.</summary>
internal static class AdministrationCases
{
    private const int GroupCount = 50;

    public static IEnumerable<GrowthCase> All =>
        [
            Of(Inventory, "list", "primitives x pages", Listed(Acquire, InventoryOperation.List, static i => [(byte)0, Key(i), "", 1])),
            Of(Inventory, "memory", "primitives x requests", Listed(Acquire, InventoryOperation.Memory, static _ => [])),
            Of(Inventory, "locks", "locks x pages", Listed(Acquire, InventoryOperation.Locks, Page(PrimitiveKind.Lock))),
            Of(
                Inventory,
                "lock",
                "waiters x pages",
                Listed(static (t, _) => Join(t.Client, PrimitiveKind.Lock, t.Name), InventoryOperation.Lock, Page(PrimitiveKind.Lock))
            ),
            Of(
                Inventory,
                "queues",
                "queues x pages",
                Listed(static (t, i) => QueueCases.Add(t, Key(i)), InventoryOperation.Queues, Page(WorkQueue))
            ),
            Of(
                Inventory,
                "queue",
                "items x pages",
                Listed(static (t, _) => QueueCases.Add(t, t.Name), InventoryOperation.Queue, Page(WorkQueue))
            ),
            Of(
                Sessions,
                "end",
                "sessions x requests",
                Holding(static (t, _, holder, _) => t.Client.Command(Sessions, holder.SessionName, SessionOperation.End))
            ),
            Of(
                Sessions,
                "break",
                "holders x requests",
                Holding(
                    static (t, name, _, token) => t.Client.Command(Sessions, name, SessionOperation.Break, PrimitiveKind.Lock, token, 0L)
                )
            ),
            Of(
                Sessions,
                "holders",
                "holders x requests",
                Holding(static (t, name, _, _) => t.Client.Ask(Sessions, name, SessionOperation.Holders, PrimitiveKind.Lock, 0L, 0L))
            ),
            Of(
                Sessions,
                "list",
                "sessions x pages",
                Holding(static (t, _, holder, _) => t.Client.Ask(Sessions, holder.SessionName, SessionOperation.List, 1))
            ),
            Of(
                Sessions,
                "clients",
                "sessions x requests",
                Holding(
                    static (t, _, holder, _) =>
                        t.Client.Ask(Sessions, holder.SessionName, SessionOperation.Clients, holder.Member.Id.Value, 1, holder.Session)
                )
            ),
            Of(Sessions, "resources", "locks of one page", ListResources, rowsPerN: 1),
            .. Catalog.Select(static c => c with { Size = GroupCount }),
        ];

    private static IEnumerable<GrowthCase> Catalog =>
        [
            Of(Groups, "create", "groups x requests", static t => t.MeasureEach(i => CreateGossipGroup(t, Key(i)))),
            Of(Groups, "delete", "groups x requests", WithGroups(static (t, i) => t.Command(GroupOperation.Delete, Key(i)))),
            Of(
                Groups,
                "balance",
                "groups that one request passes over",
                static t => ScanCatalog(t, GroupOperation.Balance, true),
                rowsPerN: 1
            ),
            Of(Groups, "setreplicas", "groups that one request passes over", SetReplicas, rowsPerN: 1),
            Of(Groups, "read", "groups x requests", WithGroups(static (t, i) => t.Ask(GroupOperation.Read, Key(i)))),
            Of(Groups, "describe", "groups x requests", WithGroups(static (t, i) => t.Ask(GroupOperation.Describe, Key(i)))),
        ];

    public static Call CreateGossipGroup(Trial t, string name) => CreateGroup(t, name, GroupRow.Gossip);

    private static Call CreateGroup(Trial t, string name, string protocol) =>
        t.Client.Command(Groups, GroupRow.CatalogName, GroupOperation.Create, name, protocol, 1, 0, GroupRow.Memory, false);

    private static Call Acquire(Trial t, int i) => Join(t.Client, PrimitiveKind.Lock, Key(i));

    private static Func<int, object[]> Page(PrimitiveKind kind) => _ => [kind, "", 1, "", false, long.MaxValue, ItemView.Items];

    private static Action<Trial> Listed(Func<Trial, int, Call> create, InventoryOperation operation, Func<int, object[]> query) =>
        t =>
        {
            t.Prepare(i => create(t, i));
            t.MeasureEach(i => t.Ask(operation, query(i)));
        };

    /// <summary>Measures one request for each of N sessions, given the name and the token of the lock that the session holds.</summary>
    private static Action<Trial> Holding(Func<Trial, string, TypedClient, long, Call> request) =>
        t =>
        {
            var holders = t.TypedClients(t.N);
            var grants = t.Prepare(i => Join(holders[i], PrimitiveKind.Lock, Key(i)));
            t.MeasureEach(i => request(t, Key(i), holders[i], TokenOf(grants[i])));
        };

    private static void ListResources(Trial t)
    {
        t.Prepare(i => Acquire(t, i));
        MeasurePage(t, () => t.Client.Ask(Sessions, t.Client.SessionName, SessionOperation.Resources, ""));
    }

    private static Action<Trial> WithGroups(Func<Trial, int, Call> request) =>
        t =>
        {
            t.Prepare(i => CreateGossipGroup(t, Key(i)));
            t.MeasureEach(i => request(t, i));
        };

    private static void SetReplicas(Trial t)
    {
        CreateGroup(t, "replicated", GroupRow.DefaultProtocol).Wait();
        t.Cluster.Run(millis: 1_000);
        ScanCatalog(t, GroupOperation.SetReplicas, "replicated", 1);
    }

    /// <summary>Measures an operator's command that depends on the replicas of all groups.</summary>
    private static void ScanCatalog(Trial t, GroupOperation operation, params object[] arguments)
    {
        t.Prepare(i => CreateGossipGroup(t, Key(i)));
        t.Measure(t.N, () => t.Command(operation, arguments));
    }
}
