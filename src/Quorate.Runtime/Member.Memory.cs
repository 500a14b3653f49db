using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime;

internal sealed partial class Member
{
    private MemoryWatch? _memory; // null in members without sessions

    /// <summary>Gets the memory budget of this member, and which members have used up theirs.</summary>
    public MemoryWatch Memory => _memory!;

    public PartitionLimits PartitionLimits => new(_options.Memory.Data);

    private void StartMemory()
    {
        if (_kind is not SessionMember root) return;
        _memory = new MemoryWatch(this);
        root.Messages?.QueueBudget = _options.Memory.Messages;
    }
}
