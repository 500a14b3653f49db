using Quorate.Runtime.Frontends;

namespace Quorate.Runtime;

/// <summary>Makes the state machine of a partition and the face in front of it.</summary>
internal interface IFaceFactory
{
    IStateMachine CreateMachine();

    IFace CreateFace(IStateMachine machine, ISessions sessions, Member member);

    /// <summary>The catalogue of groups in the root's state; null where there are none.</summary>
    Groups.ICatalogue? CatalogueOf(IStateMachine machine) => null;

    /// <summary>The groups that have no log; null where there are none.</summary>
    Groups.IGossipGroups? GossipOf(Member member, Groups.ICatalogue catalogue) => null;

    /// <summary>The state machine of a group's partition.</summary>
    IStateMachine CreatePartitionMachine() => throw new InvariantException("PartitionsNeedACatalogue", "this member has none");

    /// <summary>The face of its clients, who come by <see cref="PartitionPort"/>.</summary>
    IFace CreatePartitionFace(IStateMachine machine, ISessions sessions, Member member, int partition) =>
        throw new InvariantException("PartitionsNeedACatalogue", "this member has none");

    /// <summary>
    /// What was thrown in a partition of a group, and ends it at this member (<see cref="Bulkhead"/>). Worlds take it for a breach.
    /// </summary>
    void OnBroken(int partition, Exception broken)
    {
        // In production the log has it.
    }

    /// <summary>What the others are told that this member can do (<see cref="Membership.MemberFeatures"/>).</summary>
    ulong Features => 0;
}
