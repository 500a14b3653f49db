namespace Quorate.Runtime.Joining;

/// <summary>Keeps what an instance that is no member needs in order to act as a client of its cluster (joining.md §9).</summary>
internal sealed class ClusterAccess(Instance instance)
{
    /// <inheritdoc cref="MemberOptions.HttpLogin"/>
    public string Login { get; set; } = "";

    /// <summary>Gets the newest card of a serving member, or <see langword="null"/>. Other threads may read it.</summary>
    public InstanceCard? Entry { get; private set; }

    /// <summary>Determines whether an instance has announced a login. Its password ends with its process, so an old card counts too.</summary>
    public bool Knows(string login) => instance.View.Contacts.Any(contact => contact.Card?.Clients.Login == login);

    /// <summary>Follows the only cluster that serves. A stopping instance keeps to the one that it has used.</summary>
    public void Update()
    {
        InstanceCard[] serving =
        [
            .. instance.View.Answers.Where(card =>
                card.Member is { IsServing: true } && instance.MayJoin(card.Sighting!, instance.Clusters.Sighting)
            ),
        ];
        bool maySwitch = !instance.IsStopping && serving.DistinctBy(static card => card.Member!.Cluster).Count() == 1;
        Entry = Array.Find(serving, card => maySwitch || card.Member!.Cluster == Entry?.Member!.Cluster) ?? Entry;
    }

    /// <summary>Continues from the last card of this process as a member, because discovery may no longer list its peers.</summary>
    public void Continue(InstanceCard last, long now)
    {
        Entry = last;
        foreach (var member in last.Member!.Applied.Configuration.Members)
            instance.View.Mention(member.Address, now);
    }

    /// <summary>Records this member's own card, when it has left.</summary>
    public void Remember() => Entry = instance.CreateCard();
}
