using Quorate.Hosting;
using Quorate.Wire.Tls;
using static Quorate.Settings;

namespace Quorate;

/// <summary>Lists, validates and interprets the settings of the secret (secret.md §4).</summary>
internal static class SecretSettings
{
    public const string Variable = "QUORATE_SECRET";

    private const int MinLength = 16;
    private const int AdvisedLength = 32;
    private const string HowToCreate = "create one with `openssl rand -hex 24`";

    /// <summary>Gets new objects, because a static field here and <see cref="Settings.All"/> would initialize each other.</summary>
    public static Setting[] All =>
        [
            Text(
                "secret",
                "SECRET",
                "authenticates and encrypts the connections of members and clients",
                (o, v) => (o.Secret, o.ExpectsSecret) = (v, true),
                o => o.Secret
            ) with
            {
                IsSecret = true,
            },
            Text(
                "previousSecret",
                "SECRET",
                "stays valid, with its client key, while 'secret' replaces it",
                (o, v) => o.PreviousSecret = v,
                o => o.PreviousSecret
            ) with
            {
                IsSecret = true,
            },
            Text(
                "openPorts",
                "PORT,...",
                "with 'secret': the ports that also admit callers without it: client, peer or none",
                (o, v) => o.OpenPorts = v,
                o => o.OpenPorts
            ),
        ];

    public static bool OpensClientPort(QuorateOptions options) => PortsOf(options).Contains("client");

    public static bool OpensPeerPort(QuorateOptions options) => PortsOf(options).Contains("peer");

    /// <summary>Determines whether the settings describe a move from members with a plaintext client port (secret.md §6).</summary>
    public static bool HasPlaintextMembers(QuorateOptions options) =>
        OpensClientPort(options) && (OpensPeerPort(options) || options.ClusterSecret.Length > 0 || options.PeerTlsFiles is not null);

    /// <summary>Determines whether every caller of the client port needs the client key.</summary>
    public static bool AuthenticatesClients(QuorateOptions options) => options.Secret.Length > 0 && !OpensClientPort(options);

    /// <summary>Determines whether every caller of the peer port needs a secret or a member's certificate.</summary>
    public static bool AuthenticatesMembers(QuorateOptions options) =>
        !OpensPeerPort(options) && (options.Secret.Length + options.ClusterSecret.Length > 0 || OpenPorts.ChecksPeers(options));

    /// <summary>Takes each of these settings that is still empty from its environment variable.</summary>
    public static void ReadEnvironment(QuorateOptions options) => EnvironmentSettings.FillEmpty(options, All);

    /// <summary>Returns the first error, or null. It never contains a secret.</summary>
    public static string? Check(QuorateOptions options) =>
        CheckText("secret", options.Secret)
        ?? CheckText("previousSecret", options.PreviousSecret)
        ?? CheckPorts(options)
        ?? (options.Secret.Length == 0 ? CheckUnused(options) : CheckCombination(options));

    /// <summary>Returns why a string cannot be a secret, or null if it can or is empty.</summary>
    public static string? CheckText(string setting, string secret) =>
        secret.Length is > 0 and < MinLength ? $"{setting}: the secret must have at least {MinLength} characters; {HowToCreate}"
        : ClientKey.Parse(secret) is not null ? $"{setting}: this is a client key, which belongs in a connection string as ;clientKey=KEY"
        : null;

    public static IEnumerable<string> Warnings(QuorateOptions options)
    {
        if (options.Secret.Length == 0)
        {
            if (!string.IsNullOrWhiteSpace(Environment.GetEnvironmentVariable(Variable)))
                yield return $"{Variable} is set, but this member's options have no secret, so it protects nothing: set the option Secret";
            yield break;
        }
        if (options.Secret.Length < AdvisedLength)
            yield return $"secret: it has fewer than {AdvisedLength} characters, and any caller can test guesses offline; {HowToCreate}";
        if (options.Secret == options.ClusterSecret)
            yield return $"secret: it equals clusterSecret, for which guesses are cheaper to test; {HowToCreate}";
    }

    private static string[] PortsOf(QuorateOptions options) =>
        options.OpenPorts.ToLowerInvariant().Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string? CheckPorts(QuorateOptions options) =>
        PortsOf(options) is var ports && (ports is ["none"] || ports.All(static port => port is "client" or "peer"))
            ? null
            : $"openPorts: '{options.OpenPorts}' is not allowed; it must list client or peer, or be none. For HTTP, see httpChanges";

    private static string? CheckUnused(QuorateOptions options) =>
        Array.Find(All, setting => setting.Get(options).Length > 0) is { } given
            ? $"{given.Name}: this setting applies only together with 'secret'"
            : null;

    private static string? CheckCombination(QuorateOptions options) =>
        options.Keys.Length > 0
            ? $"secret: not supported with the protocol {options.Protocol}, whose members must not share a credential; use TLS files"
        : options.Compatibility.TlsOnClientPort
            ? "secret: cannot be combined with tlsOnClientPort; first move the clients with certificates to secureClientPort"
        : options.PeerTlsFiles is not null && !OpenPorts.ChecksPeers(options)
            ? "secret: tlsMembersClientAuth would admit any caller as a member; set it to need"
        : OpensPeerPort(options) && (options.PeerTlsFiles is not null || options.ClusterSecret.Length + options.PreviousSecret.Length > 0)
            ? "openPorts: 'peer' is only for members that had no credential, and these already have one; remove it"
        : options.ClusterSecret.Length > 0 && PortsOf(options) is []
            ? "secret: it closes the client port that clusterSecret leaves open, also to instances that have not restarted yet. "
                + "Set openPorts=client until all instances have the secret and all clients its key, or set openPorts=none"
        : null;
}
