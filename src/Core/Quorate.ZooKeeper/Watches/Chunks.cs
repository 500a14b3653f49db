namespace Quorate.ZooKeeper;

/// <summary>An array that grows by adding chunks, so existing elements are never copied.</summary>
internal sealed class Chunks<T>
    where T : struct
{
    private const int Bits = 8;
    private T[][] _chunks = [];

    public int Length { get; private set; }

    public ref T this[int index] => ref _chunks[index >> Bits][index & ((1 << Bits) - 1)];

    /// <summary>Grows the array to at least this length.</summary>
    public void Cover(int length)
    {
        while (Length < length)
        {
            int chunk = Length >> Bits;
            if (chunk == _chunks.Length)
                Array.Resize(ref _chunks, Math.Max(4, chunk * 2));
            _chunks[chunk] = new T[1 << Bits];
            Length += 1 << Bits;
        }
    }
}
