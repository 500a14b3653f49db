using System.Diagnostics.CodeAnalysis;
using Quorate.Hosting;

namespace Quorate;

// The secret that protects every port (docs/run/security.md).
public sealed partial class QuorateOptions
{
    /// <summary>Gets or sets the secret that authenticates and encrypts the connections of members and clients.</summary>
    /// <remarks>
    /// Use the same random text at every member, such as the output of <c>openssl rand -hex 24</c>. If it is empty, <c>AddQuorate</c>
    /// reads the variable QUORATE_SECRET. The application's own client needs nothing more. Other clients need <see cref="GetClientKey"/>.
    /// </remarks>
    [AllowNull]
    public string Secret
    {
        get => field ?? "";
        set
        {
            field = value?.Trim();
            ExpectsSecret |= value is not ""; // the configuration binder assigns each property its own value
        }
    }

    /// <summary>Gets or sets whether a secret was given, even a blank one, as when its variable or configuration key is missing.</summary>
    internal bool ExpectsSecret { get; set; }

    /// <summary>Gets or sets a secret that stays valid, with its client key, while <see cref="Secret"/> replaces it.</summary>
    [AllowNull]
    public string PreviousSecret
    {
        get => field ?? "";
        set => field = value?.Trim();
    }

    /// <summary>
    /// Gets or sets the ports that admit callers without a credential although <see cref="Secret"/> is set: <c>client</c>, <c>peer</c>,
    /// <c>client,peer</c> or <c>none</c>. By default, no port does.
    /// </summary>
    [AllowNull]
    public string OpenPorts
    {
        get => field ?? "";
        set;
    }

    /// <summary>Gets what the member states about its cluster to clients, or null if the cluster has no name.</summary>
    internal Wire.ClusterLabel? Label => Join.Length == 0 ? null : new(ClusterName, OnLoss == ClusterLossAction.Empty);

    /// <summary>Derives the <see cref="QuorateClientOptions.ClientKey"/> from the secret. Its holder cannot act as a member.</summary>
    /// <exception cref="InvalidOperationException"><see cref="Secret"/> is empty.</exception>
    public string GetClientKey() =>
        Secret.Length > 0
            ? SecretKeys.Of(this)[0].Client.Format()
            : throw new InvalidOperationException("Cannot derive a client key, because the options have no secret. Set Secret first.");
}
