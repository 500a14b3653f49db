using System.Text.Json.Serialization;
using Quorate.Client;

namespace Quorate;

// Typed forms of the options that are stored as strings and milliseconds. They are not serialized, because they would override an edit
// of the stored form.
public sealed partial class QuorateOptions
{
    /// <summary>Gets or sets which failures this member's data survives. The default is the disk.</summary>
    /// <remarks>This is the typed form of <see cref="Storage"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public QuorateStorageLevel StorageLevel
    {
        get => GroupSettings.Storage.Parse(Storage);
        set => Storage = GroupSettings.Storage.Replace(Storage, value);
    }

    /// <summary>Gets or sets the replication protocol, which cannot change later. The default is Raft.</summary>
    /// <remarks>This is the typed form of <see cref="Protocol"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public QuorateProtocol ReplicationProtocol
    {
        get => TypedSettings.Protocol.Parse(Protocol);
        set => Protocol = TypedSettings.Protocol.Replace(Protocol, value);
    }

    /// <summary>Gets or sets which callers may make changes over HTTP. By default, only operators may.</summary>
    /// <remarks>This is the typed form of <see cref="HttpChanges"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public QuorateHttpWriters HttpWriters
    {
        get => TypedSettings.HttpWriters.Parse(HttpChanges);
        set => HttpChanges = TypedSettings.HttpWriters.Replace(HttpChanges, value);
    }

    /// <summary>Gets or sets whether TLS clients must present a certificate.</summary>
    /// <remarks>This is the typed form of <see cref="TlsClients"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public QuorateClientCertificates ClientCertificates
    {
        get => TypedSettings.ClientCertificates.Parse(TlsClients);
        set => TlsClients = TypedSettings.ClientCertificates.Replace(TlsClients, value);
    }

    /// <summary>Gets or sets ZAB's election algorithm.</summary>
    /// <remarks>This is the typed form of <see cref="Election"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public QuorateZabElection ZabElection
    {
        get => TypedSettings.Election.Parse(Election);
        set => Election = TypedSettings.Election.Replace(Election, value);
    }

    /// <summary>Gets or sets the mode of the Totem protocol.</summary>
    /// <remarks>This is the typed form of <see cref="Totem"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public QuorateTotemMode TotemMode
    {
        get => TypedSettings.Totem.Parse(Totem);
        set => Totem = TypedSettings.Totem.Replace(Totem, value);
    }

    /// <summary>Gets or sets the time between scheduled backups. The default is one hour.</summary>
    /// <remarks>This is the typed form of <see cref="BackupIntervalMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan BackupInterval
    {
        get => TimeSpan.FromMilliseconds(BackupIntervalMs);
        set => BackupIntervalMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets how long members wait without contact with the leader before they elect a new one.</summary>
    /// <remarks>This is the typed form of <see cref="ElectionTimeoutMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan ElectionTimeout
    {
        get => TimeSpan.FromMilliseconds(ElectionTimeoutMs);
        set => ElectionTimeoutMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets how long a ZAB election waits for a better candidate.</summary>
    /// <remarks>This is the typed form of <see cref="ElectionWaitMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan ElectionWait
    {
        get => TimeSpan.FromMilliseconds(ElectionWaitMs);
        set => ElectionWaitMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets how long an empty instance looks for a cluster before it forms one.</summary>
    /// <remarks>This is the typed form of <see cref="FormingDelayMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan FormingDelay
    {
        get => TimeSpan.FromMilliseconds(FormingDelayMs);
        set => FormingDelayMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets how long a member may be absent before others take its vote and its replicas.</summary>
    /// <remarks>This is the typed form of <see cref="ReplaceAfterMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan ReplaceAfter
    {
        get => TimeSpan.FromMilliseconds(ReplaceAfterMs);
        set => ReplaceAfterMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets how long a stop with <see cref="Disposable"/> waits for its handover.</summary>
    /// <remarks>This is the typed form of <see cref="LeaveTimeoutMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan LeaveTimeout
    {
        get => TimeSpan.FromMilliseconds(LeaveTimeoutMs);
        set => LeaveTimeoutMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets the interval between checks for expired container and TTL nodes.</summary>
    /// <remarks>This is the typed form of <see cref="ContainerCheckIntervalMs"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan ContainerCheckInterval
    {
        get => TimeSpan.FromMilliseconds(ContainerCheckIntervalMs);
        set => ContainerCheckIntervalMs = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets the base unit of session timeouts. The default is 2 seconds.</summary>
    /// <remarks>This is the typed form of <see cref="TickTime"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan TickInterval
    {
        get => TimeSpan.FromMilliseconds(TickTime);
        set => TickTime = TypedSettings.ToMilliseconds(value);
    }

    /// <summary>Gets or sets the shortest session timeout that a client gets, or <see langword="null"/> for 2 ticks.</summary>
    /// <remarks>This is the typed form of <see cref="MinSessionTimeout"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan? ShortestSessionTimeout
    {
        get => MinSessionTimeout == -1 ? null : TimeSpan.FromMilliseconds(MinSessionTimeout);
        set => MinSessionTimeout = value is { } time ? TypedSettings.ToMilliseconds(time) : -1;
    }

    /// <summary>Gets or sets the longest session timeout that a client gets, or <see langword="null"/> for 20 ticks.</summary>
    /// <remarks>This is the typed form of <see cref="MaxSessionTimeout"/>.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public TimeSpan? LongestSessionTimeout
    {
        get => MaxSessionTimeout == -1 ? null : TimeSpan.FromMilliseconds(MaxSessionTimeout);
        set => MaxSessionTimeout = value is { } time ? TypedSettings.ToMilliseconds(time) : -1;
    }

    /// <summary>Declares partition groups. The leader creates those that do not exist, and never changes an existing group.</summary>
    /// <remarks>
    /// Declare the same groups at every member. A call waits up to its client's session timeout for the leader to begin creating its group.
    /// </remarks>
    /// <example>
    /// <code>o.AddGroups(QuoratePartitionGroup.Raft("data").WithStorageLevel(QuorateStorageLevel.Disk).WithPartitions(1));</code>
    /// </example>
    /// <param name="groups">The groups to add to <see cref="Groups"/>.</param>
    public void AddGroups(params QuoratePartitionGroup[] groups) => Groups = QuoratePartitionGroup.Append(Groups, groups);
}
