using System.Net.Security;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Quorate;

/// <summary>Settable, as the options pattern binds them. Copied by <see cref="QuorateClient.Create(QuorateClientOptions)"/>.</summary>
public sealed class QuorateClientOptions
{
    /// <summary>
    /// HOST:PORT of some members, with commas; they tell of the others. Behind them options by their names, each after a semicolon.
    /// </summary>
    public string ConnectionString { get; set; } = "";

    /// <summary>What operators and other clients see of this one.</summary>
    public string ClientName { get; set; } = Environment.MachineName;

    /// <summary>
    /// After so long without an answer everything held counts as lost. Shorter: others take over sooner. Longer: pauses and bad networks do
    /// less harm. Members may have bounds for it.
    /// </summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets the time after which a read or write fails, whether or not it has a cancellation token. With the default,
    /// <see langword="null"/>, a call with a token waits for the cluster until the token is canceled, and a call without one fails when
    /// no member has answered for <see cref="SessionTimeout"/>. Calls that wait for other clients, such as AcquireAsync, TakeAsync and
    /// watches, are not limited by it.
    /// </summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary>What reads show unless a map's own WithReads says otherwise.</summary>
    public ReadConsistency Reads { get; set; } = ReadConsistency.Linearizable;

    /// <summary>Who this client is, where members ask: a user of theirs. Empty: whom its certificate names, or nobody.</summary>
    public string User { get; set; } = "";

    public string Password { get; set; } = "";

    /// <summary>
    /// Null: no TLS. Certificates of clients belong here, too. The connection string can say the same with files:
    /// <c>;tls=true;tlsAuthority=FILE;tlsCertificate=FILE;tlsKey=FILE;tlsPassword=PASSWORD</c>.
    /// </summary>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>For the default serializer. With trimming or ahead-of-time compilation give it a TypeInfoResolver for your types.</summary>
    public JsonSerializerOptions Json { get; set; } = new(JsonSerializerDefaults.Web);

    /// <summary>Makes values into bytes; null: System.Text.Json with <see cref="Json"/>.</summary>
    public QuorateSerializer? Serializer { get; set; }

    /// <summary>
    /// Gets or sets whether the default serializer stores values that cannot be read back completely, such as an object of a derived type
    /// as its base type. By default they are refused with a <see cref="NotSupportedException"/>.
    /// </summary>
    public bool AllowLossyValues { get; set; }

    /// <summary>Gets or sets where the client logs. Without one, it writes errors to standard error and drops other events.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>What stands between the client and its sockets: links that tests cut.</summary>
    internal Func<INetwork, Action<Action>, INetwork>? Through { get; set; }

    /// <summary>A member's own helper: nobody who asks who is there is told of it.</summary>
    internal bool IsHidden { get; set; }

    internal QuorateClientOptions Copy() => (QuorateClientOptions)MemberwiseClone();
}
