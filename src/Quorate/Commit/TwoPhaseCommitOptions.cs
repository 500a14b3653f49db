using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Quorate;

/// <summary>Who takes part in transactions, and where. Each resource has a number, the same for all processes and for ever.</summary>
[Experimental("QUORATE001")]
public sealed class TwoPhaseCommitOptions
{
    /// <summary>The directory in which this process remembers what it promised and decided. Nobody else's; some megabytes.</summary>
    public required string Data { get; init; }

    /// <summary>The resources that this process speaks for, by their numbers: 1 to 254.</summary>
    public required IReadOnlyDictionary<int, ICommitResource> Here { get; init; }

    /// <summary>Those of other processes: number, and HOST:PORT of the process. Empty when all are here.</summary>
    public IReadOnlyDictionary<int, string> Elsewhere { get; init; } = new Dictionary<int, string>();

    /// <summary>Where this process listens for the others, HOST:PORT.</summary>
    public string Address { get; init; } = "";

    /// <summary>
    /// The file of this process's certificate, PEM or PKCS12; it names the host of <see cref="Address"/>. Empty: links are not encrypted,
    /// and whoever reaches the port can speak there.
    /// </summary>
    public string TlsCertificate { get; init; } = "";

    /// <summary>The PEM file of its private key; empty: the key stands in <see cref="TlsCertificate"/>.</summary>
    public string TlsKey { get; init; } = "";

    /// <summary>The password of the key, or of the PKCS12 file.</summary>
    public string TlsPassword { get; init; } = "";

    /// <summary>The PEM file of the authority. Whoever has a certificate of it is taken for one of the processes.</summary>
    public string TlsAuthority { get; init; } = "";

    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Null when they can be used; else one line.</summary>
    internal string? Refusal()
    {
        if (Here.Count == 0) return "Here: name at least one resource";
        foreach (int number in Here.Keys.Concat(Elsewhere.Keys))
            if (number is < 1 or > 254) return $"resource {number}: numbers are 1 to 254";
        foreach (var (number, address) in Elsewhere)
        {
            if (Here.ContainsKey(number)) return $"resource {number} is both here and elsewhere";
            if (Quorate.Address.Parse(address, out string why) is null) return $"Elsewhere: resource {number}: {why}";
        }
        if (Elsewhere.Count > 0 && Quorate.Address.Parse(Address, out string reason) is null) return $"Address: {reason}";
        if (TlsCertificate.Length > 0)
            return TlsAuthority.Length > 0 ? null : "TlsAuthority: name the authority whose certificates the other processes have";
        return TlsKey.Length + TlsAuthority.Length > 0 ? "TlsCertificate: links are encrypted only with a certificate: name it" : null;
    }
}
