using Quorate.Http;

namespace Quorate.Hosting;

/// <summary>Which ports other machines reach though nothing locks them.</summary>
internal static class OpenPorts
{
    /// <summary>One line for all of them; null when there is none.</summary>
    /// <param name="options">Of the member.</param>
    /// <param name="peer">Where it listens to the others; null: nowhere.</param>
    /// <param name="hasClientPort">It has ZooKeeper's clients.</param>
    public static string? Warning(QuorateOptions options, string? peer, bool hasClientPort = true)
    {
        var open = new List<string>();
        if (hasClientPort && Reaches(options.ZooKeeper)) open.Add($"zookeeper ({options.ZooKeeper}) reads and writes for whoever connects");
        if (peer is not null && Reaches(peer) && options.Keys.Length == 0 && options.TlsFilesOfMembers is null)
            open.Add($"members ({peer}) takes whoever connects for a member");
        if (options.Http is not ("" or "none") && options.HttpChanges == "anyone"
            && HttpPlace.Parse(options.Http, out _) is { IsLoopback: false } http)
            open.Add($"http ({http}) lets whoever connects change the cluster");
        string ports = open.Count == 1 ? "a port" : "ports";
        return open.Count == 0 ? null
            : $"other machines reach {ports} without a lock: {string.Join("; ", open)}. docs/security.md locks them";
    }

    private static bool Reaches(string address) => Address.Parse(address, out _) is { IsLoopback: false };
}
