using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime;

internal sealed partial class Member
{
    private MemoryMonitor? _memory; // null in members without sessions

    /// <summary>Gets the memory budget of this member, and which members have used up theirs.</summary>
    public MemoryMonitor Memory => _memory!;

    public PartitionLimits PartitionLimits => new(_options.Memory.Data);

    private void StartMemory()
    {
        if (_kind is not SessionMember root) return;
        _memory = new MemoryMonitor(this);
        root.Messages?.QueueBudget = _options.Memory.Messages;
    }
}
