using System.Globalization;
using Quorate.Runtime.Bootstrap;
using static Quorate.Settings;

namespace Quorate;

/// <summary>Lists and validates the settings of an instance that joins by itself (docs/run/joining.md).</summary>
internal static class InstanceSettings
{
    public static string[] Protocols { get; } = [BootstrapRecord.Raft, "zab", "multi-paxos"];

    public static Setting[] All { get; } =
    [
        Text(
            "join",
            "HOST:PORT,...",
            "the addresses or DNS names of the instances that form a cluster and choose their IDs by themselves",
            (o, v) => o.Join = v,
            o => o.Join
        ),
        Text(
            "clusterName",
            "NAME",
            "with 'join': the name that all instances of the cluster share",
            (o, v) => o.ClusterName = v,
            o => o.ClusterName
        ),
        Text(
            "clusterSecret",
            "SECRET",
            "with 'join': protects only the connections between instances; prefer 'secret'",
            (o, v) => o.ClusterSecret = v,
            o => o.ClusterSecret
        ) with
        {
            IsSecret = true,
        },
        Text(
            "advertise",
            "HOST:PORT",
            "with 'join': the address at which other instances reach this one; default: the 'peer' address",
            (o, v) => o.Advertise = v,
            o => o.Advertise
        ),
        Number(
            "voters",
            "N",
            "with 'join': the number of voters that form the cluster; a new value applies once all members have it",
            (o, v) => o.Voters = v,
            o => o.Voters
        ),
        Flag(
            "disposable",
            "with 'join': the data directory ends with the process, so a stop hands over the vote and the data",
            (o, v) => o.Disposable = v,
            o => o.Disposable
        ),
        Number(
            "maxMembers",
            "N",
            "with 'join': further instances stand by; default: 'voters' plus 4",
            (o, v) => o.MaxMembers = v,
            o => o.MaxMembers
        ),
        Flag(
            "allowForming",
            "with 'join': false makes this instance only join an existing cluster",
            (o, v) => o.AllowForming = v,
            o => o.AllowForming
        ),
        new(
            "onLoss",
            "wait|empty",
            "with 'join': whether instances wait for a cluster that no longer answers, or replace it with an empty one, as for a cache",
            PutOnLoss,
            o => o.OnLoss.ToString().ToLowerInvariant()
        ),
        Millis(
            "formingDelayMs",
            "with 'join': how long an empty instance looks for a cluster before it forms one; 500 if there is no DNS name",
            (o, v) => o.FormingDelayMs = v,
            o => o.FormingDelayMs
        ),
        Millis(
            "replaceAfterMs",
            "with 'join': how long a member may be absent before it is replaced; 20000 with 'disposable'",
            (o, v) => o.ReplaceAfterMs = v,
            o => o.ReplaceAfterMs
        ),
        Millis(
            "leaveTimeoutMs",
            "with 'disposable' or 'statefulSetPod': how long a stop waits for the handover, or for the next replica to move",
            (o, v) => o.LeaveTimeoutMs = v,
            o => o.LeaveTimeoutMs
        ),
        Integer(
            "tokensAbove",
            "TOKEN",
            "with 'join': the tokens, versions and generated IDs of a newly formed cluster are greater than this",
            SettingUnit.None,
            RecoveryEpochs.LargestEstimate,
            (o, v) => o.TokensAbove = v,
            o => o.TokensAbove
        ),
        Text(
            "statefulSetPod",
            "NAME",
            "with 'join': this instance's Kubernetes pod; a stop hands over the vote and the data if its StatefulSet was scaled down",
            (o, v) => o.StatefulSetPod = v,
            o => o.StatefulSetPod
        ),
    ];

    /// <summary>Splits the value of <see cref="QuorateOptions.Join"/>.</summary>
    public static string[] Seeds(QuorateOptions options) =>
        options.Join.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public static string? Check(QuorateOptions options) =>
        options.Join.Length == 0 ? CheckUnused(options) : CheckAddresses(options) ?? CheckCombination(options) ?? CheckNumbers(options);

    private static string? PutOnLoss(QuorateOptions options, string value)
    {
        string word = SettingValues.Unquote(value).Trim();
        if (!word.All(char.IsAsciiLetter) || !Enum.TryParse(word, ignoreCase: true, out ClusterLossAction action))
            return $"'{word}' is not valid; it must be wait or empty";
        options.OnLoss = action;
        return null;
    }

    private static string? CheckUnused(QuorateOptions options)
    {
        var defaults = new QuorateOptions();
        return Array.Find(All, setting => setting.Get(options) != setting.Get(defaults)) is { } given
            ? $"{given.Name}: this setting applies only together with 'join'"
            : null;
    }

    private static string? CheckAddresses(QuorateOptions options)
    {
        foreach (string seed in Seeds(options).DefaultIfEmpty(options.Join))
            if (Address.Parse(seed, out string reason) is not { Port: > 0, Host: not ("0.0.0.0" or "::") })
                return $"join: '{seed}' is not HOST:PORT of other instances{(reason.Length == 0 ? "" : $" ({reason})")}";
        if (options.Advertise.Length > 0 && Address.Parse(options.Advertise, out _) is not { Port: > 0, Host: not ("0.0.0.0" or "::") })
            return $"advertise: '{options.Advertise}' is not the HOST:PORT at which other instances can reach this one";
        if (options.ClusterName.Length is 0 or > 64 || options.ClusterName.Any(char.IsControl))
            return "clusterName: 'join' needs a name of 1 to 64 characters, which keeps instances from joining another cluster by mistake";
        if (SecretSettings.CheckText("clusterSecret", options.ClusterSecret) is { } weak)
            return weak;
        if (options.StatefulSetPod.Length > 0 && Hosting.StatefulSetPod.Parse(options.StatefulSetPod) is null)
            return $"statefulSetPod: '{options.StatefulSetPod}' is not the name of a StatefulSet's pod, such as quorate-2";
        return null;
    }

    private static string? CheckCombination(QuorateOptions options) =>
        !Protocols.Contains(options.Protocol)
            ? $"join: not supported with the protocol {options.Protocol}; use raft, zab or multi-paxos, or list the members"
        : options.Members.Length > 0 || options.Compatibility.Servers.Count > 0
            ? "join: cannot be combined with a list of members; remove one of them"
        : options.Storage != "disk" ? $"join: needs storage=disk, not {options.Storage}. Groups can still use the other levels"
        : options.ClusterSecret.Length > 0 && options.PeerTlsFiles is not null
            ? "clusterSecret: cannot be combined with member certificates; remove one of them"
        : Unsupported(options) is { } name ? $"join: cannot be combined with '{name}'; remove one of them"
        : null;

    private static string? Unsupported(QuorateOptions options) =>
        options.Quorums != "majority" ? "quorums"
        : options.FormWithQuorum ? "formWithQuorum"
        : options.Record.Length > 0 ? "record"
        : options.Compatibility.Import ? "import"
        : null;

    private static string? CheckNumbers(QuorateOptions options) =>
        Range("voters", options.Voters, 1, Runtime.Joining.VoterTarget.Max)
        ?? Range("maxMembers", options.MaxMembers, options.Voters, Limits.MaxMembers / 2)
        ?? Range("formingDelayMs", options.FormingDelayMs, 0, int.MaxValue)
        ?? Range("replaceAfterMs", options.ReplaceAfterMs, 2_000, int.MaxValue)
        ?? Range("leaveTimeoutMs", options.LeaveTimeoutMs, 0, int.MaxValue)
        ?? Range("tokensAbove", options.TokensAbove, 0, RecoveryEpochs.LargestEstimate);

    private static string? Range(string name, long value, long min, long max) =>
        value >= min && value <= max
            ? null
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{name}: {value} is not valid; it must be {(max == int.MaxValue ? $"at least {min}" : $"from {min} to {max}")}"
            );
}
