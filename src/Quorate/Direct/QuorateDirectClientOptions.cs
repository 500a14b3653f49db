using System.Net.Security;
using System.Security.Cryptography;

namespace Quorate;

/// <summary>Configures a <see cref="QuorateDirectClient"/>. The client reads the options once, when it is created.</summary>
public sealed class QuorateDirectClientOptions
{
    /// <summary>Gets or sets the client addresses of all members, such as <c>10.0.0.1:2181,10.0.0.2:2181</c>, in any order.</summary>
    /// <remarks>Each address must always lead to the same member, so do not use a load balancer.</remarks>
    public string Servers { get; set; } = "";

    /// <summary>Gets or sets the path of the cluster's keys file, which lists the public keys of its members.</summary>
    /// <remarks>The client trusts this file. Obtain it from the cluster's operators, and never from a single member.</remarks>
    public string KeysFile { get; set; } = "";

    /// <summary>
    /// Gets or sets the exportable P-256 private key that signs requests and determines <see cref="QuorateDirectClient.Identity"/>. By
    /// default, the client generates a key that exists only as long as the client.
    /// </summary>
    /// <remarks>
    /// Only one client at a time can use a key: members ignore a client once they have served a client with the same key that was created
    /// later, according to the clocks of the clients' machines. The client copies the key, and does not dispose it.
    /// </remarks>
    public ECDsa? Key { get; set; }

    /// <summary>
    /// Gets or sets the maximum duration of a call, including its wait for earlier calls. The default is 30 seconds, and
    /// <see cref="Timeout.InfiniteTimeSpan"/> sets no limit.
    /// </summary>
    public TimeSpan OperationTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets or sets the TLS options, or <see langword="null"/> to connect without TLS.</summary>
    /// <remarks>Without TLS, requests cannot be altered in transit, but they can be read.</remarks>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>Gets or sets the timeout of the session, and of a connection that does not answer. Members grant at most a minute.</summary>
    internal TimeSpan SessionTimeout { get; set; } = TimeSpan.FromMinutes(1);
}
