using System.Buffers.Binary;

namespace Quorate.Protocols.Totem;

/// <summary>
/// Checks the global invariants of extended virtual synchrony (totem.md §7, §13) on delivered messages and configurations. The first eight
/// bytes of each message hold a unique number, and its position is recorded when its origin sends it.
/// </summary>
internal sealed class RingGlobalInvariants
{
    /// <param name="Ring">On which ring it was ordered.</param>
    /// <param name="Seq">Where, with its place in the message.</param>
    /// <param name="At">Its place in the message.</param>
    /// <param name="Origin">Whose it is.</param>
    /// <param name="Safe">To be delivered when all have it.</param>
    /// <param name="BeforeSeq">The last message that its origin had delivered by then: it may rest on that and all before it, so many.</param>
    /// <param name="Before">How many.</param>
    private readonly record struct Place(RingId Ring, long Seq, int At, ReplicaId Origin, bool Safe, long BeforeSeq, int Before);

    /// <summary>What one member sent and delivered on one ring.</summary>
    private sealed class Stay(RingId ring, MemberSet members)
    {
        public readonly RingId Ring = ring;
        public readonly MemberSet Members = members;
        public readonly HashSet<ulong> Delivered = [];
        public readonly List<long> Seqs = [];
        public readonly SortedSet<ulong> Own = [];
        public MemberSet Together;
        public bool Transitional, Over, Crashed;
        public Place Last;
        public ulong Digest;
    }

    private readonly Dictionary<(RingId Ring, long Seq), ulong> _contents = [];
    private readonly Dictionary<ulong, Place> _places = [];
    private readonly Dictionary<RingId, MemberSet> _rings = [];
    private readonly Dictionary<(RingId From, RingId To), (MemberSet Together, ulong Digest, ReplicaId First)> _moves = [];
    private readonly Dictionary<RingId, List<(ulong Message, MemberSet Owed, ReplicaId By)>> _safe = [];
    private readonly Dictionary<(RingId Ring, ReplicaId Member), Stay> _stays = [];
    private readonly Stay?[] _now = new Stay?[256];

    /// <summary>Messages that were delivered anywhere, and of those in a transitional configuration.</summary>
    public long Deliveries { get; private set; }
    public long TransitionalDeliveries { get; private set; }

    public static ulong NumberOf(ReadOnlySpan<byte> payload) => BinaryPrimitives.ReadUInt64LittleEndian(payload);

    /// <summary>A message leaves a member.</summary>
    public void OnSend(ReplicaId from, Regular m)
    {
        if (m.Content != RingContent.Entries) return;
        var print = new Fingerprint();
        foreach (var e in m.Entries) print.Add((ulong)e.Payload.Checksum);
        if (!_contents.TryAdd((m.Ring, m.Seq), print.Value))
        {
            Invariant.That(_contents[(m.Ring, m.Seq)] == print.Value, "OneMessagePerRingAndSeq", $"two messages {m.Seq} of {m.Ring}");
            return;
        }
        Invariant.That(m.Origin == from, "OneMessagePerRingAndSeq", $"{from} tells message {m.Seq} of {m.Ring} again, which {m.Origin} never told");
        var stay = _now[from.Value] is { Over: false } s && s.Ring == m.Ring ? s : null;
        for (int i = 0; i < m.Entries.Length; i++)
        {
            ulong number = NumberOf(m.Entries[i].Payload.Span);
            _places[number] = new Place(m.Ring, m.Seq, i, m.Origin, m.Safe, stay?.Last.Seq ?? 0, stay?.Seqs.Count ?? 0);
            stay?.Own.Add(number);
        }
    }

    public void Delivered(ReplicaId id, ulong message)
    {
        Deliveries++;
        var stay = _now[id.Value] ?? throw new InvariantException("BasicDelivery", $"{id} delivers before its first ring");
        if (!_places.TryGetValue(message, out var place))
        {
            Invariant.That(stay.Members.Count == 1, "BasicDelivery", $"{id} delivers {message}, which nobody told");
            return;
        }
        Invariant.That(place.Ring == stay.Ring, "BasicDelivery", $"{id} delivers a message of {place.Ring} on {stay.Ring}"); // EVS 1, 2
        Invariant.That((place.Seq, place.At).CompareTo((stay.Last.Seq, stay.Last.At)) > 0 || stay.Delivered.Count == 0, "TotalOrder", $"{id} delivers {place.Seq} of {stay.Ring} behind {stay.Last.Seq}"); // EVS 4
        int first = stay.Seqs.BinarySearch(place.BeforeSeq + 1);
        if (first < 0) first = ~first;
        while (first > 0 && stay.Seqs[first - 1] > place.BeforeSeq) first--; // several of one message have one place
        Invariant.That(first >= place.Before, "CausalOrder", $"{id} delivers {message} of {place.Origin}, which had delivered {place.Before} messages up to {place.BeforeSeq}, and has {first} of them"); // EVS 4
        stay.Last = place;
        stay.Delivered.Add(message);
        stay.Seqs.Add(place.Seq);
        stay.Digest = (stay.Digest ^ message) * 0x9E3779B97F4A7C15;
        if (stay.Transitional) TransitionalDeliveries++;
        if (place.Safe) Owe(stay, message, stay.Transitional ? stay.Together : stay.Members, id);
    }

    /// <summary>EVS 5: whoever is in the configuration in which somebody delivers a safe message delivers it, too, unless it crashes.</summary>
    private void Owe(Stay stay, ulong message, MemberSet owed, ReplicaId by)
    {
        if (!_safe.TryGetValue(stay.Ring, out var list)) _safe.Add(stay.Ring, list = []);
        list.Add((message, owed, by));
        foreach (var other in owed)
            if (_stays.TryGetValue((stay.Ring, other), out var theirs) && theirs is { Over: true, Crashed: false }) CheckSafe(other, theirs, message, by);
    }

    private static void CheckSafe(ReplicaId id, Stay stay, ulong message, ReplicaId by) =>
        Invariant.That(stay.Delivered.Contains(message), "SafeDeliveredImpliesAll", $"{by} delivered {message} of {stay.Ring} as safe, {id} left that ring without it");

    public void Transitional(ReplicaId id, MemberSet together)
    {
        var stay = _now[id.Value]!;
        Invariant.That(together.Has(id) && together.IsWithin(stay.Members), "VirtualSynchrony", $"{id} goes from {stay.Members} with {together}");
        stay.Transitional = true;
        stay.Together = together;
    }

    public void Installed(ReplicaId id, RingId ring, MemberSet members)
    {
        Invariant.That(members.Has(id), "OneRingPerId", $"{id} is on a ring of {members}");
        if (!_rings.TryAdd(ring, members)) Invariant.That(_rings[ring] == members, "OneRingPerId", $"{ring} is {_rings[ring]} and {members}");
        if (_now[id.Value] is { Over: false } old) LeaveFor(id, old, ring);
        var stay = new Stay(ring, members);
        _now[id.Value] = stay;
        _stays[(ring, id)] = stay;
    }

    private void LeaveFor(ReplicaId id, Stay old, RingId next)
    {
        old.Over = true;
        foreach (ulong own in old.Own)
            Invariant.That(old.Delivered.Contains(own), "SelfDelivery", $"{id} leaves {old.Ring} without its own {own}"); // EVS 3
        var move = (old.Together, old.Digest, id);
        if (!_moves.TryAdd((old.Ring, next), move))
        {
            var other = _moves[(old.Ring, next)];
            Invariant.That(other.Together == old.Together && other.Digest == old.Digest, "VirtualSynchrony", $"{id} and {other.First} go from {old.Ring} to {next} and delivered different things"); // EVS 2
        }
        if (!_safe.TryGetValue(old.Ring, out var safe)) return;
        foreach (var (message, owed, by) in safe)
            if (owed.Has(id)) CheckSafe(id, old, message, by);
    }

    /// <summary>Its process ended: it owes nothing any more.</summary>
    public void Stopped(ReplicaId id)
    {
        if (_now[id.Value] is not { } stay) return;
        stay.Over = stay.Crashed = true;
        _now[id.Value] = null;
    }
}
