using System.Collections;
using System.Numerics;

namespace Quorate.Protocols;

/// <summary>A set of replica IDs, stored as a 256-bit value so that comparing, combining and sending sets does not allocate.</summary>
internal readonly record struct MemberSet(ulong A, ulong B, ulong C, ulong D) : IEnumerable<ReplicaId>
{
    public static MemberSet Of(ReplicaId id)
    {
        if (id.IsNone)
            return default;
        ulong bit = 1UL << (id.Value & 63);
        return (id.Value >> 6) switch
        {
            0 => new(bit, 0, 0, 0),
            1 => new(0, bit, 0, 0),
            2 => new(0, 0, bit, 0),
            _ => new(0, 0, 0, bit),
        };
    }

    public bool IsEmpty => (A | B | C | D) == 0;

    public int Count => BitOperations.PopCount(A) + BitOperations.PopCount(B) + BitOperations.PopCount(C) + BitOperations.PopCount(D);

    /// <summary>Gets the lowest ID, or none if the set is empty.</summary>
    public ReplicaId Lowest
    {
        get
        {
            foreach (var id in this)
                return id;
            return ReplicaId.None;
        }
    }

    public bool Has(ReplicaId id) => !(this & Of(id)).IsEmpty;

    public bool IsWithin(in MemberSet other) => (this - other).IsEmpty;

    public static MemberSet operator |(in MemberSet x, in MemberSet y) => new(x.A | y.A, x.B | y.B, x.C | y.C, x.D | y.D);

    public static MemberSet operator |(in MemberSet x, ReplicaId id) => x | Of(id);

    public static MemberSet operator &(in MemberSet x, in MemberSet y) => new(x.A & y.A, x.B & y.B, x.C & y.C, x.D & y.D);

    public static MemberSet operator -(in MemberSet x, in MemberSet y) => new(x.A & ~y.A, x.B & ~y.B, x.C & ~y.C, x.D & ~y.D);

    public static MemberSet operator -(in MemberSet x, ReplicaId id) => x - Of(id);

    public Enumerator GetEnumerator() => new(this);

    IEnumerator<ReplicaId> IEnumerable<ReplicaId>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public void AddTo(ref Fingerprint print)
    {
        print.Add(A);
        print.Add(B);
        print.Add(C);
        print.Add(D);
    }

    public override string ToString() => string.Join(",", this.Select(id => id.ToString()));

    /// <summary>Enumerates the IDs in ascending order.</summary>
    public struct Enumerator(MemberSet set) : IEnumerator<ReplicaId>
    {
        private int _word;
        private ulong _left = set.A;

        public ReplicaId Current { get; private set; }

        readonly object IEnumerator.Current => Current;

        public bool MoveNext()
        {
            while (_left == 0)
            {
                if (++_word > 3)
                    return false;
                _left = _word switch
                {
                    1 => set.B,
                    2 => set.C,
                    _ => set.D,
                };
            }
            Current = new ReplicaId((byte)(_word * 64 + BitOperations.TrailingZeroCount(_left)));
            _left &= _left - 1;
            return true;
        }

        public void Reset() => this = new Enumerator(set);

        public readonly void Dispose() { }
    }
}
