using System.Net.Security;

namespace Quorate.Lab.Bench;

/// <summary>The operations that a load performs.</summary>
internal enum LoadMode
{
    Set,
    Get,
    Create,
    Mix,
}

/// <summary>The parameters of a closed-loop load.</summary>
internal sealed record LoadOptions
{
    public required IReadOnlyList<Address> Servers { get; init; }
    public SslClientAuthenticationOptions? Tls { get; init; }
    public LoadMode Mode { get; init; } = LoadMode.Set;
    public int Connections { get; init; } = 30;
    public int Pipeline { get; init; } = 16;
    public int Size { get; init; } = 100;
    public int Keys { get; init; } = 1000;
    public int ReadPercent { get; init; } = 90;
    public double Seconds { get; init; } = 10;
    public double WarmSeconds { get; init; } = 2;
    public string Root { get; init; } = "/bench";

    /// <summary>Gets whether one thread polls all connections, which leaves more CPU time to local servers. Ignored with TLS.</summary>
    public bool IsPolled { get; init; }

    /// <summary>Parses a mode with an optional size, such as "set100" or "mix". Returns null if the text is invalid.</summary>
    public static (LoadMode Mode, int? Size)? Parse(string text)
    {
        string word = text.TrimEnd("0123456789k".ToCharArray());
        string size = text[word.Length..];
        if (!Enum.TryParse<LoadMode>(word, ignoreCase: true, out var mode) || !Enum.IsDefined(mode))
            return null;
        if (size.Length == 0)
            return (mode, null);
        int unit = size.EndsWith('k') ? 1024 : 1;
        if (
            !int.TryParse(
                size.TrimEnd('k'),
                System.Globalization.NumberStyles.None,
                System.Globalization.CultureInfo.InvariantCulture,
                out int bytes
            )
            || bytes > 1_000_000 / unit
        )
            return null;
        return (mode, bytes * unit);
    }
}

/// <summary>The measurements of a load.</summary>
internal sealed record LoadResult
{
    public required string Mode { get; init; }
    public required int Conns { get; init; }
    public required int Pipeline { get; init; }
    public required int Size { get; init; }
    public required long Ops { get; init; }
    public required long Errors { get; init; }
    public required int FirstError { get; init; }
    public required long OrderBreaches { get; init; }
    public required long ZxidBreaches { get; init; }
    public required long SizeBreaches { get; init; }
    public required int LostConns { get; init; }
    public required double OpsPerS { get; init; }
    public required double P50Us { get; init; }
    public required double P99Us { get; init; }
    public required double P999Us { get; init; }
    public required double MaxUs { get; init; }

    /// <summary>Gets the longest time without a reply, which the percentiles of a closed loop hide.</summary>
    public required double LongestGapMs { get; init; }

    public bool Clean => Errors == 0 && OrderBreaches == 0 && ZxidBreaches == 0 && SizeBreaches == 0 && LostConns == 0;
}
