using Quorate.Runtime.Frontends;

namespace Quorate.Runtime;

/// <summary>Creates the state machine of a partition and the frontend that serves its clients.</summary>
internal interface IFrontendFactory
{
    IStateMachine CreateMachine();

    IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member);

    /// <summary>Gets the group catalog in the root's state, or <see langword="null"/> if groups are not supported.</summary>
    Groups.ICatalog? CatalogOf(IStateMachine machine) => null;

    /// <summary>Creates the host of gossip groups, or returns <see langword="null"/> if they are not supported.</summary>
    Groups.IGossipGroups? GossipOf(Member member, Groups.ICatalog catalog) => null;

    IStateMachine CreatePartitionMachine() => throw new InvariantException("PartitionsNeedACatalogue", "this member has no group catalog");

    /// <summary>Creates the frontend of a group's partition. Its clients connect through <see cref="PartitionPort"/>.</summary>
    IFrontend CreatePartitionFrontend(IStateMachine machine, ISessions sessions, Member member, int partition, KeyShare keys) =>
        throw new InvariantException("PartitionsNeedACatalogue", "this member has no group catalog");

    /// <summary>
    /// Reports an exception that closed a partition at this member (<see cref="Bulkhead"/>). Simulations treat it as a violation.
    /// </summary>
    void OnBroken(int partition, Exception broken) { }

    /// <summary>Gets the features that this member announces (<see cref="Membership.MemberFeatures"/>).</summary>
    ulong Features => 0;
}
