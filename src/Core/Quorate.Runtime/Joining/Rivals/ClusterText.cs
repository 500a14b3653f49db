using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>Describes clusters for the operator who must choose between them.</summary>
internal static class ClusterText
{
    public static string NameOf(ulong cluster) => $"cluster {ClusterIds.Format(cluster)}";

    /// <summary>Gives a cluster's age, origin and size.</summary>
    public static string Describe(ClusterSighting cluster, long nowMillis)
    {
        string age = cluster.CreatedMillis == 0 ? "of unknown age" : $"{Duration(nowMillis - cluster.CreatedMillis)} old";
        string origin = cluster.Origin == 0 ? "formed empty" : $"replaces {NameOf(cluster.Origin)}";
        string size = cluster.DataBytes == 0 ? "size unknown" : $"{Size(cluster.DataBytes)} at one member";
        return $"{NameOf(cluster.Cluster)} ({age}, {origin}, {size}{(cluster.HasServed ? "" : ", not seen serving")})";
    }

    public static string Duration(long millis) =>
        Math.Max(0, millis / 1_000) switch
        {
            < 120 and var seconds => $"{seconds} s",
            < 120 * 60 and var seconds => $"{seconds / 60} min",
            < 48 * 3_600 and var seconds => $"{seconds / 3_600} h",
            var seconds => $"{seconds / 86_400} days",
        };

    public static string Size(long bytes) =>
        bytes < 10 << 10 ? $"{bytes} bytes"
        : bytes < 10 << 20 ? $"{bytes >> 10} KiB"
        : $"{bytes >> 20} MiB";
}
