namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/build/membership.md. PeersTests in Quorate.Interop.Tests kills members and clients, and SwimClientsTests in Quorate.Protocols.Tests
/// fills the list with a smaller limit than 3,000.
/// </summary>
public sealed class MembersTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Fact]
    public async Task A_client_that_names_one_member_sees_all_members_and_the_clients_of_the_others()
    {
        var observer = Connect(options => options.ConnectionString = Cluster[0].Address);
        var observed = Connect(options => (options.ConnectionString, options.ClientName) = (Cluster[2].Address, Name));
        await observed.ConnectAsync(Stop);
        observed.Members.Describe("role=billing", load: 30);

        await Wait.UntilAsync(async () =>
            (await observer.Members.ListAsync(Stop)).Any(peer =>
                peer is { IsMember: false, State: QuoratePeerState.Here, Labels: "role=billing", Load: 30 } && peer.Name == Name
            )
        );
        await Wait.UntilAsync(async () =>
            (await observer.Members.ListAsync(Stop))
                .Where(peer => peer.IsMember && peer.Load % 10 == 0)
                .Select(peer => peer.Address)
                .ToHashSet()
                .SetEquals(Cluster.Members.Select(member => member.Address))
        );
        await Cluster[1].UntilAsync("/api/members", response => response.Body.Contains(Name));
        await Cluster[1].RepeatAsync("members", "role=billing");
        await Cluster[1].RepeatAsync("members --json", Name);
    }

    [Fact]
    public async Task Labels_have_at_most_255_characters()
    {
        var client = Connect(options => options.ClientName = Name);
        await client.ConnectAsync(Stop);
        string labels = string.Join(',', "abcd".Select(key => $"{key}=".PadRight(63, 'v')));
        client.Members.Describe(labels);
        await Cluster[0].UntilAsync("/api/members", response => response.Body.Contains(labels));
        Assert.Contains("255", Assert.Throws<ArgumentException>(() => client.Members.Describe(labels + "v")).Message);
    }

    [Fact]
    public async Task A_watch_reports_a_client_that_is_disposed_and_its_next_start_has_a_new_id()
    {
        await using var watch = Connect().Members.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        var ids = new HashSet<string>();
        for (int start = 0; start < 2; start++)
        {
            QuoratePeer peer;
            await using (var client = Cluster.Connect(options => options.ClientName = Name))
            {
                await client.ConnectAsync(Stop);
                peer = await NextAsync(next => next.Name == Name && next.State == QuoratePeerState.Here && ids.Add(next.Id));
            }
            await NextAsync(next => next.Id == peer.Id && !next.IsThere);
        }

        async Task<QuoratePeer> NextAsync(Func<QuoratePeer, bool> condition)
        {
            while (true)
                if (await watch.NextAsync() is var next && condition(next))
                    return next;
        }
    }
}
