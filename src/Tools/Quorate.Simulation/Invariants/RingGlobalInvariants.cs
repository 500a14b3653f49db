using System.Buffers.Binary;
using Quorate.Protocols;
using Quorate.Protocols.Totem;

namespace Quorate.Simulation.Invariants;

/// <summary>
/// Checks the global invariants of extended virtual synchrony (totem.md §7, §13) on delivered messages and configurations. The first eight
/// bytes of each message hold a unique number, and its position is recorded when its origin sends it.
/// </summary>
internal sealed class RingGlobalInvariants
{
    /// <summary>
    /// The position of an entry: At is its index within the ring message. When sending it, the origin had delivered Before messages, up to
    /// BeforeSeq, and the entry may depend on all of them.
    /// </summary>
    private readonly record struct Place(RingId Ring, long Seq, int At, ReplicaId Origin, bool Safe, long BeforeSeq, int Before);

    /// <summary>What one member sent and delivered on one ring.</summary>
    private sealed class RingTenure(RingId ring, MemberSet members)
    {
        public readonly RingId Ring = ring;
        public readonly MemberSet Members = members;
        public readonly HashSet<ulong> Delivered = [];
        public readonly List<long> Seqs = [];
        public readonly SortedSet<ulong> Own = [];
        public MemberSet Together;
        public bool Transitional,
            Over,
            Crashed;
        public Place Last;
        public ulong Digest;
    }

    private readonly Dictionary<(RingId Ring, long Seq), ulong> _contents = [];
    private readonly Dictionary<ulong, Place> _places = [];
    private readonly Dictionary<RingId, MemberSet> _rings = [];
    private readonly Dictionary<(RingId From, RingId To), (MemberSet Together, ulong Digest, ReplicaId First)> _moves = [];
    private readonly Dictionary<RingId, List<(ulong Message, MemberSet Owed, ReplicaId By)>> _safe = [];
    private readonly Dictionary<(RingId Ring, ReplicaId Member), RingTenure> _stays = [];
    private readonly RingTenure?[] _now = new RingTenure?[256];

    /// <summary>The number of deliveries on all members.</summary>
    public long Deliveries { get; private set; }

    public static ulong NumberOf(ReadOnlySpan<byte> payload) => BinaryPrimitives.ReadUInt64LittleEndian(payload);

    /// <summary>Records a message that a member sends.</summary>
    public void OnSend(ReplicaId from, Regular m)
    {
        if (m.Content != RingContent.Entries)
            return;
        var print = new Fingerprint();
        foreach (var e in m.Entries)
            print.Add((ulong)e.Payload.Checksum);
        if (!_contents.TryAdd((m.Ring, m.Seq), print.Value))
        {
            Invariant.That(_contents[(m.Ring, m.Seq)] == print.Value, "OneMessagePerRingAndSeq", $"two messages {m.Seq} of {m.Ring}");
            return;
        }
        Invariant.That(
            m.Origin == from,
            "OneMessagePerRingAndSeq",
            $"{from} resends message {m.Seq} of {m.Ring}, which {m.Origin} never sent"
        );
        var ringTenure = _now[from.Value] is { Over: false } s && s.Ring == m.Ring ? s : null;
        for (int i = 0; i < m.Entries.Length; i++)
        {
            ulong number = NumberOf(m.Entries[i].Payload.Span);
            _places[number] = new Place(m.Ring, m.Seq, i, m.Origin, m.Safe, ringTenure?.Last.Seq ?? 0, ringTenure?.Seqs.Count ?? 0);
            ringTenure?.Own.Add(number);
        }
    }

    public void Delivered(ReplicaId id, ulong message)
    {
        Deliveries++;
        var ringTenure = _now[id.Value] ?? throw new InvariantException("BasicDelivery", $"{id} delivers before its first ring");
        if (!_places.TryGetValue(message, out var place))
        {
            Invariant.That(ringTenure.Members.Count == 1, "BasicDelivery", $"{id} delivers {message}, which was never sent");
            return;
        }
        // EVS 1, 2
        Invariant.That(place.Ring == ringTenure.Ring, "BasicDelivery", $"{id} delivers a message of {place.Ring} on {ringTenure.Ring}");
        Invariant.That(
            (place.Seq, place.At).CompareTo((ringTenure.Last.Seq, ringTenure.Last.At)) > 0 || ringTenure.Delivered.Count == 0,
            "TotalOrder",
            $"{id} delivers {place.Seq} of {ringTenure.Ring} behind {ringTenure.Last.Seq}"
        ); // EVS 4
        int first = ringTenure.Seqs.BinarySearch(place.BeforeSeq + 1);
        if (first < 0)
            first = ~first;
        while (first > 0 && ringTenure.Seqs[first - 1] > place.BeforeSeq)
            first--; // entries of one message share a sequence number
        Invariant.That(
            first >= place.Before,
            "CausalOrder",
            $"{id} delivers {message} of {place.Origin}, which had delivered {place.Before} messages up to {place.BeforeSeq}, and has {first} of them"
        ); // EVS 4
        ringTenure.Last = place;
        ringTenure.Delivered.Add(message);
        ringTenure.Seqs.Add(place.Seq);
        ringTenure.Digest = (ringTenure.Digest ^ message) * 0x9E3779B97F4A7C15;
        if (place.Safe)
            Owe(ringTenure, message, ringTenure.Transitional ? ringTenure.Together : ringTenure.Members, id);
    }

    /// <summary>EVS 5: if a member delivers a safe message, every member of that configuration must deliver it or crash.</summary>
    private void Owe(RingTenure ringTenure, ulong message, MemberSet owed, ReplicaId by)
    {
        if (!_safe.TryGetValue(ringTenure.Ring, out var list))
            _safe.Add(ringTenure.Ring, list = []);
        list.Add((message, owed, by));
        foreach (var other in owed)
            if (_stays.TryGetValue((ringTenure.Ring, other), out var theirs) && theirs is { Over: true, Crashed: false })
                CheckSafe(other, theirs, message, by);
    }

    private static void CheckSafe(ReplicaId id, RingTenure ringTenure, ulong message, ReplicaId by) =>
        Invariant.That(
            ringTenure.Delivered.Contains(message),
            "SafeDeliveredImpliesAll",
            $"{by} delivered {message} of {ringTenure.Ring} as safe, {id} left that ring without it"
        );

    public void Transitional(ReplicaId id, MemberSet together)
    {
        var ringTenure = _now[id.Value]!;
        Invariant.That(
            together.Has(id) && together.IsWithin(ringTenure.Members),
            "VirtualSynchrony",
            $"{id} goes from {ringTenure.Members} with {together}"
        );
        ringTenure.Transitional = true;
        ringTenure.Together = together;
    }

    public void Installed(ReplicaId id, RingId ring, MemberSet members)
    {
        Invariant.That(members.Has(id), "OneRingPerId", $"{id} is on a ring of {members}");
        if (!_rings.TryAdd(ring, members))
            Invariant.That(_rings[ring] == members, "OneRingPerId", $"{ring} is {_rings[ring]} and {members}");
        if (_now[id.Value] is { Over: false } old)
            LeaveFor(id, old, ring);
        var ringTenure = new RingTenure(ring, members);
        _now[id.Value] = ringTenure;
        _stays[(ring, id)] = ringTenure;
    }

    private void LeaveFor(ReplicaId id, RingTenure old, RingId next)
    {
        old.Over = true;
        foreach (ulong own in old.Own)
            Invariant.That(old.Delivered.Contains(own), "SelfDelivery", $"{id} leaves {old.Ring} without its own {own}"); // EVS 3
        var move = (old.Together, old.Digest, id);
        if (!_moves.TryAdd((old.Ring, next), move))
        {
            var other = _moves[(old.Ring, next)];
            Invariant.That(
                other.Together == old.Together && other.Digest == old.Digest,
                "VirtualSynchrony",
                $"{id} and {other.First} go from {old.Ring} to {next} and delivered different things"
            ); // EVS 2
        }
        if (!_safe.TryGetValue(old.Ring, out var safe))
            return;
        foreach (var (message, owed, by) in safe)
            if (owed.Has(id))
                CheckSafe(id, old, message, by);
    }

    /// <summary>Records that a member's process stopped, which releases it from its delivery obligations.</summary>
    public void Stopped(ReplicaId id)
    {
        if (_now[id.Value] is not { } ringTenure)
            return;
        ringTenure.Over = ringTenure.Crashed = true;
        _now[id.Value] = null;
    }
}
