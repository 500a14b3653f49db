using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Quorate.ZooKeeper;

namespace Quorate.Report.Pauses;

/// <summary>Single requests whose cost depends on the length of an access control list. Each is sent to a follower.</summary>
internal static class AclScenarios
{
    private const int AllPermissions = 31;

    public static Scenario Create(int entries) => new("acl-create", $"a create with {entries:N0} ACL entries", async trial =>
        {
            var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
            var acl = Addresses(entries);
            await trial.MeasureAsync(() => session.CallAsync(ZooKeeperOperation.Create("/acl-create", acl)));
            await session.CallAsync(ZooKeeperOperation.Get("/acl-create"));
        });

    public static Scenario MultiCreate(int entries, int creates) =>
        new("acl-multi", $"a multi of {creates} creates with {entries:N0} ACL entries each", async trial =>
        {
            var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
            var parts = Enumerable.Range(0, creates).Select(i => ZooKeeperOperation.Create($"/acl-multi{i}", Addresses(entries, i)));
            await trial.MeasureAsync(() => session.MultiAsync(parts));
        });

    public static Scenario MultiRead(int entries, int parts) =>
        new("multi-read", $"a multiRead of {parts:N0} parts, on a znode with {entries:N0} ACL entries", async trial =>
        {
            var session = await PrepareAsync(trial, "/r", Addresses(entries), identities: 0);
            await trial.MeasureAsync(() => session.MultiAsync(Enumerable.Repeat(ZooKeeperOperation.Get("/r"), parts), OpCode.MultiRead));
        });

    public static Scenario MultiReadWithIdentities(int entries, int identities, int parts) =>
        new(
            "multi-read-auth",
            $"a refused multiRead of {parts:N0} parts, with {identities:N0} identities and {entries:N0} ACL entries",
            async trial =>
            {
                var session = await PrepareAsync(trial, "/ra", Digests(entries, lastUser: identities), identities);
                var reads = Enumerable.Repeat(ZooKeeperOperation.Get("/ra"), parts);
                await trial.MeasureAsync(() => session.MultiAsync(reads, OpCode.MultiRead, expected: ErrorCode.NoAuth));
            }
        );

    public static Scenario Checks(int entries, int parts) =>
        new("multi-check", $"a multi of {parts:N0} checks, on a znode with {entries:N0} ACL entries", async trial =>
        {
            var session = await PrepareAsync(trial, "/c", Addresses(entries), identities: 0);
            await trial.MeasureAsync(() => session.MultiAsync(Enumerable.Repeat(ZooKeeperOperation.Check("/c"), parts)));
        });

    public static Scenario ChecksWithIdentities(int entries, int identities, int parts) =>
        new(
            "multi-check-auth",
            $"a multi of {parts:N0} checks, with {identities:N0} identities and {entries:N0} ACL entries",
            async trial =>
            {
                var session = await PrepareAsync(trial, "/ca", Digests(entries, lastUser: identities - 1), identities);
                await trial.MeasureAsync(() => session.MultiAsync(Enumerable.Repeat(ZooKeeperOperation.Check("/ca"), parts)));
            }
        );

    /// <summary>Creates a znode, and returns a session that has authenticated as the users numbered below a count.</summary>
    private static async Task<ZooKeeperSession> PrepareAsync(Trial trial, string path, WireAcl[] acl, int identities)
    {
        var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
        await session.CallAsync(ZooKeeperOperation.Create(path, acl));
        for (int user = 0; user < identities; user++)
            await session.AddDigestAsync(CredentialsOf(user));
        return session;
    }

    /// <summary>Returns distinct entries, of which only the last admits the benchmark's clients.</summary>
    private static WireAcl[] Addresses(int entries, int network = 0) =>
        [
            .. Enumerable.Range(1, entries - 1).Select(i => new WireAcl(AllPermissions, "ip", $"10.{network}.{i / 256}.{i % 256}")),
            new(AllPermissions, "ip", "127.0.0.1"),
        ];

    /// <summary>Returns the entries of consecutive users in descending order, so that the specified user is found last.</summary>
    private static WireAcl[] Digests(int entries, int lastUser) =>
        [.. Enumerable.Range(lastUser, entries).Reverse().Select(static user => new WireAcl(AllPermissions, "digest", DigestOf(user)))];

    private static string CredentialsOf(int user) => $"u{user}:password";

    [SuppressMessage("Security", "CA5350", Justification = "ZooKeeper's digest scheme specifies SHA-1.")]
    private static string DigestOf(int user) =>
        $"u{user}:{Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(CredentialsOf(user))))}";
}
