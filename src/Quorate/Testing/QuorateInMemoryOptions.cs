using Microsoft.Extensions.Logging;
using Quorate.Custom;
using Quorate.Shell;

namespace Quorate;

/// <summary>Configures the members and clients of <see cref="QuorateInMemory"/> and <see cref="QuorateInMemoryCluster"/>.</summary>
public sealed class QuorateInMemoryOptions
{
    private const QuorateGroupState Serving = QuorateGroupState.Serving;

    /// <summary>
    /// Gets or sets the partition groups to create at startup, such as <c>orders=4,cache</c>. The syntax is the same as for
    /// <see cref="QuorateOptions.Groups"/>.
    /// </summary>
    public string Groups { get; set; } = "";

    /// <summary>Gets or sets an action that changes the settings of each member.</summary>
    public Action<QuorateOptions>? ConfigureMember { get; set; }

    /// <summary>Gets or sets an action that changes the options of each client.</summary>
    public Action<QuorateClientOptions>? ConfigureClient { get; set; }

    /// <summary>Gets or sets the lowest <see cref="QuorateClientOptions.Strict"/> level of the cluster's clients.</summary>
    public QuorateStrictLevel Strict { get; set; }

    /// <summary>Gets or sets the logger factory that the members and clients use.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Gets or sets the clock, usually a <c>FakeTimeProvider</c>, that drives times to live, delays and retries.</summary>
    /// <remarks>
    /// When its <c>Advance</c> method returns, expired entries are gone and delayed work items are available. Sessions, and the timeouts of
    /// calls, keep using the real time, so advancing the clock does not release a lock.
    /// </remarks>
    public TimeProvider? TimeProvider { get; set; }

    internal List<CustomKind> Primitives { get; } = [];

    /// <summary>Adds partition groups to create at startup.</summary>
    public void AddGroups(params QuoratePartitionGroup[] groups) => Groups = QuoratePartitionGroup.Append(Groups, groups);

    /// <summary>Registers a custom primitive at every member.</summary>
    /// <remarks>In a cluster, each member gets its own copy of the object and its collections, as separate processes would have.</remarks>
    public void AddPrimitive<TRequest, TAnswer>(string kind, CustomPrimitive<TRequest, TAnswer> primitive) =>
        Primitives.Add(CustomKind.Of(kind, primitive));

    internal QuorateClientOptions Configure(QuorateClientOptions client)
    {
        client.LoggerFactory ??= LoggerFactory;
        client.Strict = client.Strict < Strict ? Strict : client.Strict;
        ConfigureClient?.Invoke(client);
        return client;
    }

    /// <summary>Waits until the groups of a member's settings serve. Until its leader has created them, calls would find none.</summary>
    internal static async Task WaitForGroupsAsync(QuorateMember member, QuorateClient client, CancellationToken cancellationToken)
    {
        long until = Environment.TickCount64 + 30_000;
        foreach (string name in member.Options.WantedGroups().Select(static group => group.Name))
        {
            while (await FindAsync(client, name, cancellationToken).ConfigureAwait(false) is var group && group?.State != Serving)
            {
                if (Environment.TickCount64 > until)
                    throw new QuorateConfigurationException($"The group \"{name}\" cannot be created: {group?.Trouble}");
                await Task.Delay(10, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static async Task<QuorateGroupView?> FindAsync(QuorateClient client, string name, CancellationToken cancellationToken) =>
        (await client.Groups.ListAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault(group => group.Name == name);
}
