using Quorate.Runtime.Signatures;
using Quorate.Runtime.Tests.Support;
using Quorate.Simulation;
using Quorate.Simulation.Signatures;
using Quorate.Storage;

namespace Quorate.Runtime.Tests.Signatures;

/// <summary>Tests that a group forms from its keys file alone (pbft.md §17 H6).</summary>
public class KeyedFormationTests
{
    private readonly InMemoryNetwork _network = new();
    private readonly SimKeyIssuer _keyIssuer = new(1);
    private readonly List<SimDisk> _disks = [];
    private int _endpoints;

    private static StorageOptions Options(byte id) =>
        new()
        {
            DataDirectory = "/data",
            Self = new ReplicaId(id),
            SegmentBytes = 8 * 1024 * 1024,
            MaxEntryBytes = MemberNode.EntryBytes,
            Prepared = true,
        };

    /// <summary>Prepares four members, as <c>keys new</c> does.</summary>
    private KeyedGroup Prepare(string protocol = "raft")
    {
        var members = new List<ConfiguredMember>();
        for (byte id = 1; id <= 4; id++)
        {
            _disks.Add(new SimDisk(id));
            members.Add(
                new ConfiguredMember(
                    new ReplicaId(id),
                    MemberStore.Prepare(_disks[^1], Options(id), new SimSeed((ulong)_disks.Count)),
                    true,
                    $"m{id}:1",
                    Key: _keyIssuer.New()
                )
            );
        }
        return new KeyedGroup(protocol, members);
    }

    private Member Start(KeyedGroup group, byte id, SimDisk disk)
    {
        var node = new IdleHost();
        var member = new Member(
            new MemberOptions
            {
                Self = new ReplicaId(id),
                Members = [.. group.Formed.Members.Select(m => (m.Id, m.Address))],
                Group = group,
                Storage = Options(id),
                Protocol = GroupProtocol.Raft(new Protocols.Raft.RaftOptions { MaxEntryBytes = MemberNode.EntryBytes }),
                Sessions = new Sessions.SessionOptions { MaxEntryBytes = MemberNode.EntryBytes, StreamWindowBytes = MemberNode.EntryBytes },
            },
            disk,
            _network.Open($"endpoint{_endpoints++}:1", node),
            new SimSeed(id),
            node,
            node
        );
        member.Start(_network.Now);
        return member;
    }

    private sealed class IdleHost : ITurnHandler, IEventLog, IFrontendFactory
    {
        public void BeginTurn(Instant now) { }

        public void Poll(Instant now) { }

        public void Log(LogEvent kind, Severity level, string text) { }

        public IStateMachine CreateMachine() => new ListMachine();

        public Frontends.IFrontend CreateFrontend(IStateMachine machine, Frontends.ISessions sessions, Member member) => new NullFrontend();
    }

    [Fact]
    public void All_members_form_the_same_group_without_messages_and_again_after_a_restart()
    {
        var group = Prepare();
        for (byte id = 1; id <= 4; id++)
        {
            using (var member = Start(group, id, _disks[id - 1]))
            {
                Assert.True(member.Formed);
                Assert.Equal(group.Formed.ClusterId, member.Store.Identity.ClusterId);
                Assert.Equal(group.Formed.Members, member.Sessions.Configuration.Members);
            }
            _disks[id - 1].Kill();
            using var again = Start(group, id, _disks[id - 1]);
            Assert.True(again.Formed);
        }
    }

    [Fact]
    public void A_directory_of_another_group_or_one_that_the_file_does_not_name_is_refused()
    {
        var group = Prepare();
        Start(group, 1, _disks[0]).Dispose();
        _disks[0].Kill();
        var other = Prepare();
        Assert.Contains(
            "a different cluster",
            Assert.Throws<StorageRefusal>(() => Start(other, 1, _disks[0])).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "does not name this data directory",
            Assert.Throws<StorageRefusal>(() => Start(other, 2, _disks[1])).Message,
            StringComparison.Ordinal
        );
    }
}
