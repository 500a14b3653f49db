using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Quorate;

/// <summary>
/// Configures <see cref="TwoPhaseCommit"/>. You identify each resource by a number, which must be the same in all processes and must never
/// change.
/// </summary>
public sealed class TwoPhaseCommitOptions
{
    /// <summary>
    /// Gets the directory in which this process stores its votes and decisions. The directory needs a few megabytes and must not be shared.
    /// </summary>
    public required string Data { get; init; }

    /// <summary>Gets the resources of this process, keyed by their numbers (1 to 254).</summary>
    /// <remarks>
    /// The lowest number identifies this process and its <see cref="Data"/>. Do not remove that resource or add one with a lower number.
    /// </remarks>
    public required IReadOnlyDictionary<int, ICommitResource> Here { get; init; }

    /// <summary>Gets the address (HOST:PORT) of each resource in another process, keyed by the resource's number.</summary>
    public IReadOnlyDictionary<int, string> Elsewhere { get; init; } = new Dictionary<int, string>();

    /// <summary>Gets the HOST:PORT on which this process listens for other processes.</summary>
    public string Address { get; init; } = "";

    /// <summary>
    /// Gets the path of this process's certificate (PEM or PKCS#12), which must be valid for the host of <see cref="Address"/>. If the path
    /// is empty, connections are neither encrypted nor authenticated.
    /// </summary>
    public string TlsCertificate { get; init; } = "";

    /// <summary>Gets the path of the private key (PEM). If the path is empty, the key is read from <see cref="TlsCertificate"/>.</summary>
    public string TlsKey { get; init; } = "";

    /// <summary>Gets the password of the private key or PKCS#12 file.</summary>
    public string TlsPassword { get; init; } = "";

    /// <summary>
    /// Gets the path of the CA certificate (PEM). Any peer with a certificate from this CA is trusted to take part in the two-phase commit.
    /// </summary>
    public string TlsAuthority { get; init; } = "";

    /// <summary>Gets how long the resources have to prepare a transaction, from 1 millisecond to 1 day. The default is 2 seconds.</summary>
    /// <remarks>
    /// After this time, the transaction aborts and the token of <see cref="ICommitResource.PrepareAsync"/> is canceled. Use the same value
    /// in all processes.
    /// </remarks>
    public TimeSpan PrepareTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets the logger. By default nothing is logged.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Returns a one-line error, or null if the options are valid.</summary>
    internal string? Validate()
    {
        if (Here.Count == 0)
            return "Here: specify at least one resource";
        if (PrepareTimeout < TimeSpan.FromMilliseconds(1) || PrepareTimeout > TimeSpan.FromDays(1))
            return "PrepareTimeout: the value must be from 1 millisecond to 1 day";
        foreach (int number in Here.Keys.Concat(Elsewhere.Keys))
            if (number is < 1 or > 254)
                return $"resource {number}: the number must be from 1 to 254";
        foreach (var (number, address) in Elsewhere)
        {
            if (Here.ContainsKey(number))
                return $"resource {number} is listed in both Here and Elsewhere: remove it from one of them";
            if (Quorate.Address.Parse(address, out string why) is null)
                return $"Elsewhere: resource {number}: {why}";
        }
        if (Elsewhere.Count > 0 && Quorate.Address.Parse(Address, out string reason) is null)
            return $"Address: {reason}";
        if (TlsCertificate.Length > 0)
            return TlsAuthority.Length > 0 ? null : "TlsAuthority: specify the CA that issued the certificates of the other processes";
        return TlsKey.Length + TlsAuthority.Length > 0
            ? "TlsCertificate: a certificate is required if TlsKey or TlsAuthority is set"
            : null;
    }
}
