namespace Quorate.Interop.Tests.Conformance;

/// <summary>
/// Lists the differences between ZooKeeper 3.8.0 and Quorate, which behaves like 3.9.5. Any other difference fails its row.
/// </summary>
internal static class ExpectedDifferences
{
    public static readonly ExpectedDifference[] All =
    [
        new(
            "7",
            "c.ping#1.*",
            "closed",
            "answered",
            "zookeeper.md §1.2",
            "3.8.0 closes the session's connection before it checks the password; Quorate checks first"
        ),
        new(
            "22",
            "a.check#1.*",
            "silent",
            "-6",
            "ZOOKEEPER-2623",
            "check outside a multi: 3.8.0 applies it and sends no reply; unimplemented since 3.9.3"
        ),
        new("22", "a.end#1.*", "open", "closed", "ZOOKEEPER-2623", "as every unknown opcode"),
        new(
            "48",
            "a.createTTL#1.*",
            "not sent",
            "-8",
            "zookeeper.md §1.4",
            "createTTL with flags 0 and ttl -1 passes 3.8.0's check, is logged, and crashes it at every start"
        ),
        new("69", "a.multi#1.3.type", "1", "15", "ZOOKEEPER-4026", "create2 in a multi answers with its Stat since 3.9.0 (3.8.2)"),
        new(
            "69",
            "a.multi#1.3.stat.*",
            "absent",
            "present",
            "ZOOKEEPER-4026",
            "create2 in a multi answers with its Stat since 3.9.0 (3.8.2)"
        ),
        new("76", "a.multi#1.0.type", "1", "15", "ZOOKEEPER-4026", "as in row 69"),
        new("76", "a.multi#1.0.stat.*", "absent", "present", "ZOOKEEPER-4026", "as in row 69"),
        new(
            "75c",
            "a.multi#2.*",
            "-114 at the entry",
            "-5",
            "ZOOKEEPER-4026",
            "a create without an access list is refused while the multi is decoded"
        ),
        .. Unnumbered("75c", "z+2", "z+1", "a.multi#1"),
        .. Unnumbered("75c", "z+4", "z+2", "a.multi#3", "a.exists#1"),
        new(
            "124",
            "a.getData#1.data",
            "'count=1,bytes=0'",
            "'count=2,bytes=0'",
            "zookeeper.md §2.4",
            "usage is derived from the tree, so it is correct even without limits"
        ),
        new(
            "135b",
            "client addresses#1.value",
            "0",
            "3",
            "ZOOKEEPER-3101",
            "ZooKeeper omits client addresses that are configured only in zoo.cfg"
        ),
        new("75", "a.multi#1.*", "0", "-5", "zookeeper.md §1.5", "invalid create flags inside a multi: 3.9 refuses to decode the request"),
        new("82", "zxid#1.value", "-1", "the change's", "ZOOKEEPER-4655", "an event carries the zxid of its change since 3.9.0"),
        new(
            "93",
            "a.setData#2.events",
            "",
            "3 /r93/n",
            "ZOOKEEPER-4466",
            "3.8.0 loses the persistent watch when a one-shot on the same path fires"
        ),
        new("101", "a.removeWatches#1.err", "-5", "0", "ZOOKEEPER-4472", "types 4 and 5 are known since 3.9.0"),
        new("101", "a.removeWatches#2.err", "-5", "0", "ZOOKEEPER-4472", "types 4 and 5 are known since 3.9.0"),
        new("101", "a.setData#1.events", "3 /r101/n", "", "ZOOKEEPER-4472", "3.8.0 has not removed the watch"),
        new("101", "a.setData#2.events", "3 /r101/r", "", "ZOOKEEPER-4472", "3.8.0 has not removed the watch"),
        new("106", "a.exists#1.err", "0", "-102", "ZOOKEEPER-2590", "exists needs READ since 3.9.2"),
        new("106", "a.exists#1.stat.*", "present", "absent", "ZOOKEEPER-2590", "exists needs READ since 3.9.2"),
        new("106", "a.exists#1.rest", "absent", "", "ZOOKEEPER-2590", "exists needs READ since 3.9.2"),
        new(
            "48",
            "a.ping#1.zxid",
            "z+1",
            "z+2",
            "zookeeper.md §1.4",
            "Quorate's refusal takes a zxid, and the request is not sent to ZooKeeper"
        ),
        .. Unnumbered("16", "z+3", "z+2", "a.create#2", "a.exists#2"),
        .. Unnumbered("23", "z+2", "z+1", "a.create#1", "a.getData#1", "a.exists#1", "a.ping#1"),
        .. Unnumbered("55", "z+4", "z+3", "a.deleteContainer#1"),
        .. Unnumbered("55", "z+5", "z+3", "a.deleteContainer#2"),
        .. Unnumbered("55", "z+6", "z+3", "a.deleteContainer#3", "a.exists#1"),
        .. Unnumbered("74", "z+2", "z+1", "a.multi#1"),
        .. Unnumbered("74", "z+3", "z+1", "a.multi#2"),
        .. Unnumbered("74", "z+4", "z+1", "a.multi#3"),
        .. Unnumbered("74", "z+5", "z+1", "a.multi#4", "a.exists#1"),
        .. Unnumbered("75", "z+2", "z+1", "a.exists#1"),
        new(
            "129",
            "b.setData#1.zxid",
            "z+4",
            "z+3",
            "sessions.md §5.2",
            "the write on the old connection takes a zxid in ZooKeeper; Quorate has already closed that connection"
        ),
        new("129", "b.setData#1.stat.mzxid", "z+4", "z+3", "sessions.md §5.2", "as the zxid"),
        new("129", "b.closeSession#1.zxid", "z+5", "z+4", "sessions.md §5.2", "as the zxid"),
        new(
            "140",
            "c.getData#1.z*",
            "the last write's",
            "of the new epoch",
            "sessions.md §3.3",
            "Quorate's epoch begins with a record of its own, and ZooKeeper's with the first write"
        ),
        new(
            "129",
            "a.exists#1.*",
            "answered",
            "closed",
            "sessions.md §5.2",
            "applying Attach closes every older connection of the session, so that it cannot return stale data"
        ),
    ];

    /// <summary>
    /// Describes a write that is malformed or not allowed for clients. Quorate's frontend rejects it without a zxid, while ZooKeeper logs
    /// it.
    /// </summary>
    private static IEnumerable<ExpectedDifference> Unnumbered(string row, string zookeeper, string quorate, params string[] steps) =>
        steps.Select(step => new ExpectedDifference(
            row,
            step + ".zxid",
            zookeeper,
            quorate,
            "sessions.md §4.1",
            "a request that cannot be decoded is not logged, so it gets no zxid"
        ));

    private static readonly ILookup<string, ExpectedDifference> ByRow = All.ToLookup(d => d.Row);

    public static IEnumerable<ExpectedDifference> Of(string row) => ByRow[row];
}
