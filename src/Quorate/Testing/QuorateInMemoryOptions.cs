using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Custom;
using Quorate.Shell;

namespace Quorate;

/// <summary>Configures the members and clients of <see cref="QuorateInMemory"/> and <see cref="QuorateInMemoryCluster"/>.</summary>
public sealed class QuorateInMemoryOptions
{
    private const QuorateGroupState Serving = QuorateGroupState.Serving;
    private readonly List<CustomKind> _primitives = [];

    /// <summary>
    /// Gets or sets the partition groups to create at startup, such as <c>orders=4,cache</c>. The syntax is the same as for
    /// <see cref="QuorateOptions.Groups"/>.
    /// </summary>
    public string Groups { get; set; } = "";

    /// <summary>Gets or sets an action that changes the settings of each member.</summary>
    public Action<QuorateOptions>? ConfigureMember { get; set; }

    /// <summary>Gets or sets an action that changes the options of each client.</summary>
    public Action<QuorateClientOptions>? ConfigureClient { get; set; }

    /// <summary>Gets or sets the logger factory that the members and clients use.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Registers a custom primitive at every member.</summary>
    public void AddPrimitive<TRequest, TAnswer>(string kind, CustomPrimitive<TRequest, TAnswer> primitive) =>
        _primitives.Add(CustomKind.Of(kind, primitive));

    /// <summary>Creates a member without a disk. Its sessions may be short, or a test of a crash would take seconds.</summary>
    internal QuorateMember CreateMember(QuorateOptions settings, Func<INetwork, Action<Action>, INetwork>? through = null)
    {
        settings.Storage = "memory";
        settings.TickTime = 1000;
        settings.MinSessionTimeout = 500;
        settings.Groups = Groups;
        ConfigureMember?.Invoke(settings);
        return new QuorateMember(settings, LoggerFactory?.CreateLogger<QuorateMember>() ?? (ILogger)NullLogger.Instance)
        {
            CustomKinds = _primitives,
            NetworkWrapper = through,
        };
    }

    internal QuorateClientOptions Configure(QuorateClientOptions client)
    {
        client.LoggerFactory = LoggerFactory;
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
