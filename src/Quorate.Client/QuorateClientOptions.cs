using System.Net.Security;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Quorate;

/// <summary>Configures a <see cref="QuorateClient"/>. The client copies the options when it is created.</summary>
public sealed class QuorateClientOptions
{
    /// <summary>
    /// Gets or sets the comma-separated addresses of one or more members, optionally followed by options that override these properties:
    /// <c>10.0.0.1:2181,10.0.0.2:2181;sessionTimeout=10s</c>. The client discovers the other members.
    /// </summary>
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// Gets or sets the name that operators and other clients see, for example as the holder of a lock. The default is the machine name.
    /// </summary>
    public string ClientName { get; set; } = Environment.MachineName;

    /// <summary>
    /// Gets or sets how long the client can go without an answer from the cluster before it loses everything that it holds. The default is
    /// 10 seconds.
    /// </summary>
    /// <remarks>
    /// A shorter timeout lets other clients take over sooner after a crash. A longer one tolerates longer pauses and network failures. The
    /// members' <c>minSessionTimeout</c> and <c>maxSessionTimeout</c> settings bound the value.
    /// </remarks>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets the time after which a read or write fails, whether or not it has a cancellation token. With the default,
    /// <see langword="null"/>, a call with a token waits for the cluster until the token is canceled, and a call without one fails when
    /// no member has answered for <see cref="SessionTimeout"/>. Calls that wait for other clients, such as AcquireAsync, TakeAsync and
    /// watches, are not limited by it.
    /// </summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary>
    /// Gets or sets the consistency of reads. The default is <see cref="ReadConsistency.Linearizable"/>.
    /// <see cref="QuorateData{TSelf}.WithReads"/> overrides it for one view.
    /// </summary>
    public ReadConsistency Reads { get; set; } = ReadConsistency.Linearizable;

    /// <summary>
    /// Gets or sets the user to authenticate as. If it is empty, the client is the user that its certificate names, or is anonymous.
    /// </summary>
    public string User { get; set; } = "";

    /// <summary>Gets or sets the password of <see cref="User"/>.</summary>
    public string Password { get; set; } = "";

    /// <summary>Gets or sets the TLS options, including client certificates, or <see langword="null"/> to connect without TLS.</summary>
    /// <remarks>
    /// The connection string can also configure TLS:
    /// <c>;tls=true;tlsAuthority=FILE;tlsCertificate=FILE;tlsKey=FILE;tlsPassword=PASSWORD</c>.
    /// </remarks>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>
    /// Gets or sets the options of the default serializer. In a trimmed or ahead-of-time compiled application, set
    /// <see cref="JsonSerializerOptions.TypeInfoResolver"/> to a context that lists your types.
    /// </summary>
    public JsonSerializerOptions Json { get; set; } = new(JsonSerializerDefaults.Web);

    /// <summary>
    /// Gets or sets a custom serializer for values, or <see langword="null"/> to use System.Text.Json with <see cref="Json"/>.
    /// </summary>
    public QuorateSerializer? Serializer { get; set; }

    /// <summary>
    /// Gets or sets whether the default serializer stores values that cannot be read back completely, such as an object of a derived type
    /// as its base type. By default they are refused with a <see cref="NotSupportedException"/>.
    /// </summary>
    public bool AllowLossyValues { get; set; }

    /// <summary>Gets or sets where the client logs. Without one, it writes errors to standard error and drops other events.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Gets or sets a wrapper around the client's network, with which tests cut links.</summary>
    internal Func<INetwork, Action<Action>, INetwork>? WrapNetwork { get; set; }

    /// <summary>Gets or sets whether the client is left out of membership listings, as internal clients are.</summary>
    internal bool IsHidden { get; set; }

    internal QuorateClientOptions Copy() => (QuorateClientOptions)MemberwiseClone();
}
