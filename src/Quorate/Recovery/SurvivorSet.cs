using Quorate.Primitives;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Typed;

namespace Quorate.Recovery;

/// <summary>Reads the directories of stopped members without modifying them, and keeps them open until it is disposed.</summary>
internal sealed class SurvivorSet(IDisk disk, IEventLog log) : IDisposable
{
    private readonly Stack<IDisposable> _open = [];

    /// <summary>Reads a directory that the caller has locked.</summary>
    public Survivor Read(StorageOptions options)
    {
        var reader = new GroupReader(
            static root => new CatalogView(((PartitionStateMachine)root).Store),
            static () => new PartitionStateMachine()
        );
        var survivor = Survivor.Read(disk, options, new PartitionStateMachine(views: CatalogedViews.Instance), log, reader);
        _open.Push(survivor);
        return survivor;
    }

    public Survivor LockAndRead(StorageOptions options)
    {
        _open.Push(MemberStore.Hold(disk, options));
        return Read(options);
    }

    /// <summary>Reads the directory of a suspended instance, or a copy of one.</summary>
    /// <exception cref="StorageRefusal">It is unusable, or has damage that the operator has not accepted.</exception>
    public Survivor ReadInstance(string data, int segmentBytes, bool acceptsDamage)
    {
        var survivor = LockAndRead(Survivor.Find(disk, data, StorageLevel.Disk) with { SegmentBytes = segmentBytes });
        return survivor.Damage.Count == 0 || acceptsDamage
            ? survivor
            : throw new StorageRefusal(
                $"member {survivor.Self.Value}: {survivor.Damage[0]}. Pass --accept-damage to use its copy only up to the damage"
            );
    }

    public void Dispose()
    {
        while (_open.TryPop(out var open))
            open.Dispose();
    }
}
