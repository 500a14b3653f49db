namespace Quorate.TestKit.Application;

/// <summary>Writes a register, and returns its previous value and the number of earlier writes.</summary>
internal sealed record Swap(int Key, long Value) : IStateMachineCommand<Register>;

/// <summary>Stores bytes, or removes them if there are none.</summary>
internal sealed record PutBlob(int Key, byte[] Bytes) : IStateMachineCommand;

/// <summary>Removes everything, and then throws an exception.</summary>
internal sealed record ClearAndThrow : IStateMachineCommand;

internal readonly record struct Register(long Value, long Writes);

/// <summary>The state machine that tests share with their applications.</summary>
internal sealed class Registers
{
    public const string Name = "registers";

    private readonly Dictionary<int, Register> _registers = [];
    private readonly Dictionary<int, byte[]> _blobs = [];

    public Register this[int key] => _registers.GetValueOrDefault(key);

    public int Blobs => _blobs.Count;

    public Register Apply(Swap swap)
    {
        var old = this[swap.Key];
        _registers[swap.Key] = new(swap.Value, old.Writes + 1);
        return old;
    }

    public void Apply(PutBlob put)
    {
        if (put.Bytes.Length == 0)
            _blobs.Remove(put.Key);
        else
            _blobs[put.Key] = put.Bytes;
    }

    public void Apply(ClearAndThrow _)
    {
        _registers.Clear();
        _blobs.Clear();
        throw new ArithmeticException();
    }
}
