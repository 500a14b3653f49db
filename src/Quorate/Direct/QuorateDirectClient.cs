using System.Security.Cryptography;
using Quorate.Direct;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;

namespace Quorate;

/// <summary>
/// Reads and writes the znodes of a PBFT cluster without trusting any single member. The client signs each request, sends it to all
/// members, and accepts a result only when f + 1 of them return it, where f is the number of faulty members that the cluster tolerates.
/// </summary>
/// <remarks>
/// <para>The client is thread-safe, and runs one call at a time. It reconnects and retries by itself, and never applies a write twice.</para>
/// <para>
/// A call that exceeds <see cref="QuorateDirectClientOptions.OperationTimeout"/> throws <see cref="QuorateUnavailableException"/> if it had
/// no effect, and otherwise <see cref="QuorateOutcomeUnknownException"/>. A canceled write may also have taken effect. In both cases, the
/// write cannot take effect after a later call has returned, so a read shows its outcome. A call that an ACL forbids throws
/// <see cref="QuorateNotAllowedException"/>, and an invalid or too large request throws <see cref="ArgumentException"/>.
/// </para>
/// </remarks>
public sealed class QuorateDirectClient : IAsyncDisposable
{
    private readonly DirectSession _session;

    private QuorateDirectClient(QuorateDirectClientOptions options)
    {
        var group = ReadKeys(options.KeysFile);
        var servers = ParseServers(options.Servers, group);
        var key = options.Key is { } given ? ImportKey(given) : MemberKey.CreateEphemeral();
        Identity = ZnodeOperations.IdentityOf(key.Public);
        _session = new DirectSession(new DirectExchange(group, key, servers, options), options);
    }

    /// <summary>Gets the name of this client's key in ACLs, in the form <c>key:BASE64</c>. No member can act under it.</summary>
    public string Identity { get; }

    /// <summary>Creates a client, which connects in the background.</summary>
    /// <param name="options">The addresses and keys of the members, and further options.</param>
    /// <exception cref="QuorateConfigurationException">An option is invalid, or the keys file is unreadable or invalid.</exception>
    public static QuorateDirectClient Create(QuorateDirectClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.OperationTimeout != Timeout.InfiniteTimeSpan && options.OperationTimeout.TotalMilliseconds is <= 0 or > int.MaxValue)
            throw Invalid(nameof(options.OperationTimeout), "it must be positive and at most 24 days, or Timeout.InfiniteTimeSpan");
        return new QuorateDirectClient(options);
    }

    /// <summary>Creates a persistent znode that every client can read. Its parent must exist.</summary>
    /// <param name="path">The path.</param>
    /// <param name="data">The data.</param>
    /// <param name="options">The owners of the znode, and whether it is sequential.</param>
    /// <param name="cancellationToken">The token that ends the wait.</param>
    /// <returns>The path of the znode, which includes the number of a sequential one.</returns>
    /// <exception cref="QuorateZnodeException">The znode exists, its parent is missing or ephemeral, or a quota is exceeded.</exception>
    public async Task<string> CreateAsync(
        string path,
        ReadOnlyMemory<byte> data,
        ZnodeCreateOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        byte[] operation = ZnodeOperations.Create(path, data.Span, options ?? new ZnodeCreateOptions());
        var result = await WriteAsync($"create {path}", operation, cancellationToken).ConfigureAwait(false);
        return ZnodeResults.CreatedPath(result.Span);
    }

    /// <summary>Reads a znode. The result includes every write of a direct client that completed before the call.</summary>
    /// <param name="path">The path.</param>
    /// <param name="cancellationToken">The token that ends the wait.</param>
    /// <returns>The data and its version, or <see langword="null"/> if the znode does not exist.</returns>
    public async Task<ZnodeEntry?> GetAsync(string path, CancellationToken cancellationToken = default)
    {
        string action = $"read {path}";
        var result = await _session.RunAsync(action, ZnodeOperations.Get(path), cancellationToken).ConfigureAwait(false);
        return ZnodeResults.Entry(action, result);
    }

    /// <summary>Lists the children of a znode. The result includes every write that completed before the call.</summary>
    /// <param name="path">The path of the parent.</param>
    /// <param name="cancellationToken">The token that ends the wait.</param>
    /// <returns>The names in the order of their UTF-8 bytes, or <see langword="null"/> if the znode does not exist.</returns>
    /// <exception cref="InvalidOperationException">
    /// The znode has more than 20,000 children or 1 MiB of names, or the members run an earlier release.
    /// </exception>
    public async Task<IReadOnlyList<string>?> GetChildrenAsync(string path, CancellationToken cancellationToken = default)
    {
        string action = $"list the children of {path}";
        var result = await _session.RunAsync(action, ZnodeOperations.List(path), cancellationToken).ConfigureAwait(false);
        return ZnodeResults.Children(action, result.Span);
    }

    /// <summary>Replaces the data of a znode.</summary>
    /// <param name="path">The path.</param>
    /// <param name="data">The new data.</param>
    /// <param name="expectedVersion">The version that the znode must have, or <see langword="null"/> for any.</param>
    /// <param name="cancellationToken">The token that ends the wait.</param>
    /// <returns>The new version.</returns>
    /// <exception cref="QuorateZnodeException">The znode is missing or has another version, or a quota is exceeded.</exception>
    public async Task<int> SetAsync(
        string path,
        ReadOnlyMemory<byte> data,
        int? expectedVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        byte[] operation = ZnodeOperations.Set(path, data.Span, expectedVersion);
        var result = await WriteAsync($"write {path}", operation, cancellationToken).ConfigureAwait(false);
        return ZnodeResults.NewVersion(result.Span);
    }

    /// <summary>Deletes a znode. The owners of its parent may do so.</summary>
    /// <param name="path">The path.</param>
    /// <param name="expectedVersion">The version that the znode must have, or <see langword="null"/> for any.</param>
    /// <param name="cancellationToken">The token that ends the wait.</param>
    /// <exception cref="QuorateZnodeException">The znode is missing, has another version, or has children.</exception>
    public async Task DeleteAsync(string path, int? expectedVersion = null, CancellationToken cancellationToken = default) =>
        await WriteAsync($"delete {path}", ZnodeOperations.Delete(path, expectedVersion), cancellationToken).ConfigureAwait(false);

    /// <summary>Replaces the ACL of a znode, so that every client can read it, and only the owners can change it.</summary>
    /// <param name="path">The path.</param>
    /// <param name="owners">The new owners, as in <see cref="ZnodeCreateOptions.Owners"/>.</param>
    /// <param name="cancellationToken">The token that ends the wait.</param>
    /// <exception cref="QuorateZnodeException">The znode does not exist.</exception>
    public async Task SetOwnersAsync(string path, IReadOnlyList<string> owners, CancellationToken cancellationToken = default) =>
        await WriteAsync($"set the owners of {path}", ZnodeOperations.SetOwners(path, owners), cancellationToken).ConfigureAwait(false);

    /// <summary>Closes the session and the connections. Pending calls throw <see cref="ObjectDisposedException"/>.</summary>
    public ValueTask DisposeAsync() => _session.DisposeAsync();

    private async Task<ReadOnlyMemory<byte>> WriteAsync(string action, byte[] operation, CancellationToken cancellationToken)
    {
        var result = await _session.RunAsync(action, operation, cancellationToken).ConfigureAwait(false);
        ZnodeResults.ThrowIfWriteFailed(action, result.Span);
        return result;
    }

    private static KeyedGroup ReadKeys(string path)
    {
        const string option = nameof(QuorateDirectClientOptions.KeysFile);
        if (string.IsNullOrEmpty(path))
            throw Invalid(option, "it is empty; specify the file that the members get with --keys");
        try
        {
            return KeysFile.Parse(File.ReadAllText(path), "pbft", out string reason) ?? throw Invalid(option, $"{path}: {reason}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Invalid(option, error.Message.TrimEnd('.'), error);
        }
    }

    private static Address[] ParseServers(string servers, KeyedGroup group)
    {
        const string option = nameof(QuorateDirectClientOptions.Servers);
        Address[] addresses =
        [
            .. (servers ?? "")
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(static text => Address.Parse(text, out string reason) ?? throw Invalid(option, $"'{text}': {reason}"))
                .Distinct(),
        ];
        int members = group.Latest.Members.Length;
        return addresses.Length >= members
            ? addresses
            : throw Invalid(option, $"it has {addresses.Length} different addresses; list all {members} members of the keys file");
    }

    private static MemberKey ImportKey(ECDsa key)
    {
        try
        {
            return MemberKey.Import(key);
        }
        catch (CryptographicException error)
        {
            throw Invalid(nameof(QuorateDirectClientOptions.Key), "it must be an exportable private key on the curve P-256", error);
        }
    }

    private static QuorateConfigurationException Invalid(string option, string reason, Exception? inner = null) =>
        new($"Cannot use the option {option}: {reason}.", inner);
}
