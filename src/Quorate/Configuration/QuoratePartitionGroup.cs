using System.Globalization;
using System.Runtime.CompilerServices;
using Quorate.Client;

namespace Quorate;

/// <summary>Builds the declaration of a partition group for <see cref="QuorateOptions.AddGroups"/>.</summary>
/// <remarks>Each <c>With</c> method changes this object and returns it. The member validates the declaration when it starts.</remarks>
public sealed class QuoratePartitionGroup
{
    private readonly List<string> _words;

    private QuoratePartitionGroup(string name, QuorateGroupProtocol protocol) =>
        _words = [Word(name), GroupSettings.Protocol.Format(protocol)];

    /// <summary>Declares a group that uses <see cref="QuorateGroupProtocol.Raft"/>.</summary>
    /// <param name="name">The name of the group.</param>
    public static QuoratePartitionGroup Raft(string name) => new(name, QuorateGroupProtocol.Raft);

    /// <summary>Declares a group that uses <see cref="QuorateGroupProtocol.MultiPaxos"/>.</summary>
    /// <param name="name">The name of the group.</param>
    public static QuoratePartitionGroup MultiPaxos(string name) => new(name, QuorateGroupProtocol.MultiPaxos);

    /// <summary>Declares a group that uses <see cref="QuorateGroupProtocol.Zab"/>.</summary>
    /// <param name="name">The name of the group.</param>
    public static QuoratePartitionGroup Zab(string name) => new(name, QuorateGroupProtocol.Zab);

    /// <summary>Declares a group that uses <see cref="QuorateGroupProtocol.PrimaryBackup"/>.</summary>
    /// <param name="name">The name of the group.</param>
    public static QuoratePartitionGroup PrimaryBackup(string name) => new(name, QuorateGroupProtocol.PrimaryBackup);

    /// <summary>Declares a group that uses <see cref="QuorateGroupProtocol.Gossip"/>.</summary>
    /// <param name="name">The name of the group.</param>
    public static QuoratePartitionGroup Gossip(string name) => new(name, QuorateGroupProtocol.Gossip);

    /// <summary>Sets the number of partitions, from 1 to 256. Each has its own log and leader. The default is 8.</summary>
    public QuoratePartitionGroup WithPartitions(int count) => With($"partitions={count}");

    /// <summary>Sets the number of members that hold each partition. By default, three do, or all of a smaller cluster.</summary>
    public QuoratePartitionGroup WithReplicas(int count) => With($"replicas={count}");

    /// <summary>Sets which failures the group's data survives. The default is <see cref="QuorateStorageLevel.Disk"/>.</summary>
    public QuoratePartitionGroup WithStorageLevel(QuorateStorageLevel level) => With($"storage={GroupSettings.Storage.Format(level)}");

    /// <summary>Sets whether a map is stored in one partition (the default) or spread over all partitions.</summary>
    public QuoratePartitionGroup WithPartitionBy(QuoratePartitionBy partitionBy) => With($"partition-by={partitionBy}");

    /// <summary>Limits the memory that this member's replicas of the group may use. The minimum is 1 MiB.</summary>
    public QuoratePartitionGroup WithMemoryBudget(long bytes) => With($"memoryBudget={bytes}");

    /// <summary>Restricts the group to the members whose <see cref="QuorateOptions.Labels"/> include this one.</summary>
    /// <remarks>Several values of one key are alternatives. Different keys must all match.</remarks>
    public QuoratePartitionGroup WithLabel(string key, string value) => With($"label={Word(key)}={Word(value)}");

    /// <summary>Returns the declaration in the syntax of <see cref="QuorateOptions.Groups"/>.</summary>
    public override string ToString() => string.Join(':', _words);

    /// <summary>Adds declarations to the value of the setting.</summary>
    internal static string Append(string declared, QuoratePartitionGroup[] groups) =>
        string.Join(
            ',',
            groups.Select(static group => group?.ToString() ?? throw new ArgumentNullException(nameof(groups))).Prepend(declared)
        );

    private static string Word(string text, [CallerArgumentExpression(nameof(text))] string parameter = "")
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        return text.Any(static c => char.IsWhiteSpace(c) || c is ',' or ';' or ':' or '=')
            ? throw new ArgumentException($"\"{text}\" must not contain white space or any of the characters , ; : =", parameter)
            : text;
    }

    private QuoratePartitionGroup With(FormattableString option)
    {
        _words.Add(option.ToString(CultureInfo.InvariantCulture));
        return this;
    }
}
