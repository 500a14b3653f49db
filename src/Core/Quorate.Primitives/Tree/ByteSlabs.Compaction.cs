using System.Buffers.Binary;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Compaction returns sparse slabs to the garbage collector. Without it, the space of deleted values could serve only values of the same
/// size class. A round runs in short steps, and the owner may store and free pieces between them:
/// <code>
/// 1. The sparsest slabs are marked as draining. None of their pieces is handed out again.
/// 2. The free lists are filtered, because they are threaded through those slabs.
/// 3. The owner visits each row and relocates the pieces that lie in draining slabs.
/// 4. The draining slabs, now empty, are released.
/// </code>
/// </summary>
internal sealed partial class ByteSlabs
{
    // The work of one step, in bytes copied. Visiting a row or a free piece counts as VisitBytes.
    private const int StepBytes = 1024 * 1024;
    private const int VisitBytes = 128;

    /// <summary>A round begins when more than a sixth of the slabs, plus this many bytes or the live bytes if fewer, is free.</summary>
    private const int MinWaste = 256 * 1024;

    private readonly uint[] _unfiltered = new uint[Classes];
    private int _nextRow; // 0: no round is running
    private int _stepLeft;

    /// <summary>Begins a step, and a round if one is due. Continue with <see cref="NextRow"/>.</summary>
    /// <returns><see langword="false"/> if there is nothing to compact.</returns>
    public bool BeginStep()
    {
        if (_nextRow == 0 && !BeginRound())
            return false;
        _stepLeft = StepBytes;
        for (int c = 0; c < Classes; c++)
        {
            for (; _unfiltered[c] != 0 && _stepLeft > 0; _stepLeft -= VisitBytes)
            {
                uint piece = _unfiltered[c];
                _unfiltered[c] = BinaryPrimitives.ReadUInt32LittleEndian(Span(piece, 4));
                if (!SlabOf(piece).IsDraining)
                    PushFree(piece, c);
            }
        }
        return true;
    }

    /// <summary>Returns the next row whose pieces the owner must pass to <see cref="Relocate"/>, or 0 when the step is over.</summary>
    /// <param name="limit">One more than the owner's highest row number.</param>
    public int NextRow(int limit)
    {
        if (_stepLeft <= 0)
            return 0;
        _stepLeft -= VisitBytes;
        if (_nextRow < limit)
            return _nextRow++;
        EndRound();
        return 0;
    }

    /// <summary>Moves a piece out of a draining slab and returns its new reference. Any other piece keeps its reference.</summary>
    public uint Relocate(uint at, int length)
    {
        if (length is 0 or > MaxPiece || !SlabOf(at).IsDraining)
            return at;
        uint moved = Store(Span(at, length));
        Free(at, length);
        _stepLeft -= length;
        return moved;
    }

    private bool BeginRound()
    {
        if (_current < 0)
            return false;
        if (_slabs[_current].Length > Math.Max(SmallSlabBytes, 2 * _pieceBytes))
            NextSlab(); // so that the oversized one can drain
        long size = _slabBytes - _slabs[_current].Length;
        long live = _pieceBytes - _states[_current].Live;
        if (size - live <= size / 6 + Math.Min(MinWaste, _pieceBytes))
            return false;
        var sparse = new List<(int Permille, int Slab)>();
        for (int slab = 0; slab < _slabs.Length; slab++)
            if (slab != _current && _slabs[slab] is { } bytes && _states[slab].Live <= bytes.Length / 8 * 7)
                sparse.Add(((int)(_states[slab].Live * 1000L / bytes.Length), slab));
        sparse.Sort();
        long copied = 0; // exists twice until the round ends
        foreach (var (_, slab) in sparse)
        {
            _states[slab].IsDraining = true;
            copied += _states[slab].Live;
            if (copied > live / 8)
                break;
        }
        _free.CopyTo(_unfiltered, 0);
        Array.Clear(_free);
        _nextRow = 1;
        return true;
    }

    private void EndRound()
    {
        _nextRow = 0;
        for (int slab = 0; slab < _slabs.Length; slab++)
        {
            if (!_states[slab].IsDraining)
                continue;
            if (_states[slab].Live != 0)
                throw new InvariantException("Slabs.Drained", $"slab {slab} holds pieces that no row refers to");
            _slabBytes -= _slabs[slab].Length;
            _slabs[slab] = null!;
            _states[slab] = default;
            _released.Push(slab);
        }
    }
}
