using System.Buffers.Text;

namespace Quorate.Primitives.Tree;

/// <summary>The limits and the usage of one subtree.</summary>
internal sealed class Quota(byte[] path, ulong hash)
{
    public ulong Hash => hash;

    /// <summary>Gets the path of the subtree, which is empty for the root.</summary>
    public byte[] Path { get; } = path;

    /// <summary>Gets or sets the next quota whose path has the same hash.</summary>
    public Quota? Next { get; set; }

    /// <summary>The row of its zookeeper_stats, and of its zookeeper_limits; 0 for none.</summary>
    public int StatsRow { get; set; }

    public int LimitsRow { get; set; }

    /// <summary>Gets or sets the parsed limits, or null until they are next needed.</summary>
    public QuotaLimits? Limits { get; set; }

    /// <summary>Gets or sets the usage that was last looked up.</summary>
    public QuotaUsage Applied { get; set; }

    /// <summary>Gets or sets the digest of the tree at that time.</summary>
    public ulong? AppliedAt { get; set; }

    /// <summary>Gets or sets the usage that pending transactions will add.</summary>
    public QuotaUsage Pending { get; set; }

    /// <summary>Gets or sets whether the request that is being prepared has changed <see cref="Pending"/>.</summary>
    public bool IsInRequest { get; set; }

    /// <summary>Gets or sets the pending usage before that request.</summary>
    public QuotaUsage Committed { get; set; }

    /// <summary>Gets or sets the log time of the last warning about this quota, if there was one.</summary>
    public long? LoggedAt { get; set; }
}

/// <summary>A number of nodes, and the size of their data.</summary>
internal readonly record struct QuotaUsage(long Nodes, long Bytes)
{
    public QuotaUsage Without(QuotaUsage part) => new(Nodes - part.Nodes, Bytes - part.Bytes);
}

/// <summary>The limits of a quota, where -1 means none. Only hard limits reject writes.</summary>
internal readonly record struct QuotaLimits(long Nodes, long Bytes, long HardNodes, long HardBytes)
{
    /// <summary>
    /// Parses key=N pairs, separated by commas or semicolons. Like StatsTrack, it ignores invalid numbers and any text after a second
    /// equals sign.
    /// </summary>
    public static QuotaLimits Parse(ReadOnlySpan<byte> text)
    {
        var limits = new QuotaLimits(-1, -1, -1, -1);
        while (!text.IsEmpty)
        {
            int end = text.IndexOfAny((byte)',', (byte)';');
            var pair = end < 0 ? text : text[..end];
            text = end < 0 ? default : text[(end + 1)..];
            int equals = pair.IndexOf((byte)'=');
            if (equals < 0)
                continue;
            var number = pair[(equals + 1)..];
            if (number.IndexOf((byte)'=') is >= 0 and var second)
                number = number[..second];
            if (!Utf8Parser.TryParse(number, out long value, out int used) || used != number.Length)
                continue;
            var key = pair[..equals];
            if (key.SequenceEqual("count"u8))
                limits = limits with { Nodes = value };
            else if (key.SequenceEqual("bytes"u8))
                limits = limits with { Bytes = value };
            else if (key.SequenceEqual("countHardLimit"u8))
                limits = limits with { HardNodes = value };
            else if (key.SequenceEqual("byteHardLimit"u8))
                limits = limits with { HardBytes = value };
        }
        return limits;
    }
}
