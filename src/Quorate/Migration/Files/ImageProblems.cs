using System.Text;
using Quorate.Hosting;
using Quorate.Primitives.Tree;
using Quorate.Wire.Tls;

namespace Quorate.Migration.Files;

/// <summary>Finds the nodes of an image that clients could not use under a member's settings.</summary>
internal static class ImageProblems
{
    private const int MaxListed = 20;

    /// <summary>Describes the nodes whose data exceeds the request limit.</summary>
    public static IReadOnlyList<string> OversizedNodes(ZooKeeperImage image, int maxRequestBytes) =>
        Describe(
            [.. Enumerable.Range(0, image.NodeCount).Where(node => image[node].Data.Length > maxRequestBytes)],
            node => $"The node {image.PathOf(node)} has {image[node].Data.Length} bytes, which exceeds the limit of {maxRequestBytes}.",
            "nodes exceed the limit"
        );

    /// <summary>Describes the identities in ACLs that no client can have.</summary>
    /// <exception cref="QuorateConfigurationException">The JAAS file is invalid.</exception>
    public static IReadOnlyList<string> UnsatisfiableAcls(ZooKeeperImage image, QuorateOptions options)
    {
        if (!options.Compatibility.CheckAcls)
            return [];
        var users = JaasFile.UsersOf(options.Compatibility);
        bool hasKerberos = JaasFile.KerberosOf(options.Compatibility) is not null;
        var uses = new (int Nodes, int First)[image.Acls.Count];
        for (int node = image.NodeCount - 1; node >= 0; node--)
            uses[image[node].Acl] = (uses[image[node].Acl].Nodes + 1, node);
        var unusable =
            from list in image.Acls.Index()
            from identity in list.Item.Select(entry => (entry.Scheme, entry.Id)).Distinct()
            let reason = hasKerberos && identity.Scheme == "sasl"
                ? WhyNoPrincipalMatches(identity.Id, options.Compatibility)
                : WhyUnsatisfiable(identity.Scheme, identity.Id, users, AcceptsCertificates(options))
            where reason is not null
            group uses[list.Index] by (Name: Printable(identity.Scheme, identity.Id), Reason: reason);
        return Describe(
            unusable.ToList(),
            entry =>
                $"No client can match the ACL entry {entry.Key.Name}, because {entry.Key.Reason}. "
                + $"Nodes with this entry: {entry.Sum(use => use.Nodes)}, such as {image.PathOf(entry.First().First)}.",
            "ACL entries match no client"
        );
    }

    /// <summary>Checks the form of an identity. One with a realm is always possible, because no rule may match its principal.</summary>
    private static string? WhyNoPrincipalMatches(string id, CompatibilityOptions options) =>
        id.Contains('@', StringComparison.Ordinal) ? null
        : !options.KerberosRemoveRealm
            ? "Kerberos identities keep their realm; copy ZooKeeper's kerberos.removeRealmFromPrincipal, "
                + "kerberos.removeHostFromPrincipal and security.auth_to_local, which may be -D options"
        : options.KerberosRemoveHost && id.Contains('/', StringComparison.Ordinal) ? "kerberos.removeHostFromPrincipal is true"
        : null;

    private static string? WhyUnsatisfiable(
        string scheme,
        string id,
        IReadOnlyDictionary<string, string>? users,
        bool acceptsCertificates
    ) =>
        scheme switch
        {
            "sasl" => users is null ? "SASL is not configured"
            : users.ContainsKey(id) ? null
            : "the JAAS file has no such user",
            "x509" => acceptsCertificates ? null : "no port authenticates clients by certificate",
            "world" or "digest" or "ip" => AccessRules.IsSatisfiable(
                Encoding.UTF8.GetBytes(scheme),
                Encoding.UTF8.GetBytes(id),
                IdentitySource.Trusted
            )
                ? null
                : "its id is invalid",
            _ => "Quorate does not support this scheme",
        };

    private static bool AcceptsCertificates(QuorateOptions options) =>
        (options.SecureClientPort.Length > 0 || options.Compatibility.TlsOnClientPort)
        && options.Compatibility.X509
        && options.ClientCertificateMode != ClientCertificatePolicy.None;

    /// <summary>Omits the ids that can be secrets: password hashes, and the ids of custom schemes.</summary>
    private static string Printable(string scheme, string id) =>
        (scheme is "sasl" or "x509" or "ip" or "world" ? $"{scheme}:{id}" : $"{scheme}:***").ReplaceLineEndings(" ");

    private static List<string> Describe<T>(List<T> found, Func<T, string> describe, string others)
    {
        var lines = found.Take(MaxListed).Select(describe).ToList();
        if (found.Count > MaxListed)
            lines.Add($"In total, {found.Count} {others}.");
        return lines;
    }
}
