using Quorate.Wire;

namespace Quorate.Runtime.Fencing;

/// <summary>
/// Finds the lock for a fence that names no group (primitives.md §4): the first lock of that name that is held with the token, searching
/// the default group, the data's group, and then all others. It queries one group at a time, so an invalid token causes no burst of
/// queries.
/// </summary>
/// <param name="wanted">The lookup of the bare name, which receives the result.</param>
/// <param name="ownGroup">The group of the data; empty for the default group.</param>
internal sealed class BareNameSearch(FenceLookups lookups, FenceLookup wanted, string ownGroup)
{
    private Queue<string>? _groups;
    private bool _isAnyUnreachable;

    private FenceLookup Wanted => wanted;

    public void Begin() => Ask(null, wanted.Fence.Name.ToArray());

    private void Ask(string? group, byte[] name) => lookups.Begin(new Step(this, name) { Deadline = wanted.Deadline, Group = group });

    private void OnResult(Step step, FenceResult result)
    {
        bool isHeld = result == FenceResult.Admitted && step.Floor!.Value.IsHeldWith(wanted.Fence.Token);
        if (isHeld || step.Group is null)
        {
            wanted.Floor = step.Floor;
            wanted.Group = step.Group;
        }
        if (isHeld)
        {
            wanted.Complete(FenceResult.Admitted);
            return;
        }
        _isAnyUnreachable |= result == FenceResult.Unreachable;

        // The list is made after the root has answered, so it has every group that can have granted the token.
        _groups ??= new Queue<string>(lookups.GroupsWithLocks.OrderBy(group => group != ownGroup));
        if (_groups.TryDequeue(out string? next) && (!_isAnyUnreachable || next == ownGroup) && wanted.IsWanted)
            Ask(next, FenceName.In(next, wanted.Fence.Name));
        else if (_isAnyUnreachable || next is not null)
            wanted.Complete(FenceResult.Unreachable);
        else
            wanted.Complete(FenceResult.Admitted); // no holder; the data's partition decides whether the token is valid
    }

    private sealed class Step(BareNameSearch search, byte[] name) : FenceLookup(search.Wanted.Fence.Kind, name, search.Wanted.Fence.Token)
    {
        public override bool IsWanted => search.Wanted.IsWanted;

        public override void Complete(FenceResult result) => search.OnResult(this, result);
    }
}
