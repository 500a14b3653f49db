using System.Text;
using Quorate.Lessons.Runs;
using Quorate.Primitives.Convergent;

namespace Quorate.Lessons.Gossip;

/// <summary>Hosts a replica of a gossip group with a single key. Its data is in memory, so a restarted replica is empty.</summary>
internal sealed class ConvergentReplica(Cluster cluster, byte number, int seed) : Participant($"n{number}")
{
    private ConvergentCore? _core;
    private ulong _starts;

    public override bool IsUp => _core is not null;
    public override long NextWake => _core!.NextWake;
    public override (string Key, long Deadline) Timer => ("compare", NextWake);

    private static ReadOnlySpan<byte> Key => "k"u8;

    private byte Number => number;

    private IEnumerable<ConvergentReplica> Others => cluster.Participants.Cast<ConvergentReplica>().Where(p => p != this);

    public static void AddAll(Cluster cluster, ScriptHeader header)
    {
        ConvergentReplica[] replicas =
        [
            .. Enumerable.Range(1, header.Members).Select(i => new ConvergentReplica(cluster, (byte)i, header.Seed)),
        ];
        cluster.Participants.AddRange(replicas);
        cluster.Network.LinksChanged = () => Array.ForEach(replicas, static replica => replica.FollowLinks());
    }

    public override void Start()
    {
        _core = new ConvergentCore(Dot.ReplicaOf(new ReplicaId(number), ++_starts), ((ulong)seed * 1_000 + _starts) * 10 + number);
        cluster.Network.LinksChanged!();
    }

    public override void Crash()
    {
        _core = null;
        cluster.Network.LinksChanged!();
    }

    public override void Propose(string value)
    {
        _core!.Broadcast(_core.State.Write(Key, Encoding.UTF8.GetBytes(value), cluster.Micros, over: null));
        cluster.Report("writtenLocally", Tone.Ok, Name, value);
        Wake();
    }

    public override void Wake()
    {
        _core!.Poll(cluster.Now);
        foreach (var (to, bytes) in _core.Outbox)
        foreach (var receiver in Others.Where(other => to == 0 || other.Number == to))
            cluster.Network.Send(this, receiver, ContentOf((GossipMessage)bytes[0], receiver), () => receiver.Receive(number, bytes));
        _core.Outbox.Clear();
    }

    public override MemberState Describe() =>
        _core is null ? new("down", Tone.Neutral, [], []) : new("replica", Tone.Neutral, [("value", Values)], []);

    /// <summary>Gets the concurrent values of the key, in the order of their writers.</summary>
    private string Values
    {
        get
        {
            var values = new SortedDictionary<Dot, string>();
            for (var reader = new ByteReader(_core is null ? default : _core.State.Find(Key)); !reader.AtEnd; )
            {
                var sibling = Sibling.Read(ref reader);
                values.Add(sibling.Dot, Encoding.UTF8.GetString(sibling.Value));
            }
            return string.Join(" | ", values.Values.DefaultIfEmpty(Field.None));
        }
    }

    private void FollowLinks() =>
        _core?.SetPeers([
            .. Others.Where(other => cluster.Network.Reaches(this, other)).Select(static other => new GossipPeer(other.Number, false)),
        ]);

    private void Receive(byte from, byte[] bytes)
    {
        Invariant.That(_core!.Receive(from, bytes), "CodecWhole", $"{Name} cannot decode a message");
        Wake();
    }

    /// <summary>Describes a message. A wait shows a comparison only if the two replicas differ.</summary>
    private MessageContent ContentOf(GossipMessage kind, ConvergentReplica to) =>
        kind switch
        {
            GossipMessage.Changes => new("Change", Values),
            GossipMessage.AskSummary => new MessageContent("AskSummary", "").With(to.Values == Values ? Traffic.Periodic : Traffic.Normal),
            GossipMessage.Summary or GossipMessage.LeafSums => new MessageContent("Hashes", "").AsReply().With(Traffic.Periodic),
            GossipMessage.AskLeafSums => new("AskHashes", ""),
            GossipMessage.AskPage => new("AskEntries", ""),
            GossipMessage.Page => new MessageContent("Entries", Values).AsReply(),
            _ => new MessageContent($"{kind}", "").With(Traffic.Hidden),
        };
}
