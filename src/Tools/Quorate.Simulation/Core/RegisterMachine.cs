using System.Buffers.Binary;

namespace Quorate.Simulation.Core;

/// <summary>A register write: the client and its attempt number, the key, the value, and the expected version (-1 for any).</summary>
internal readonly record struct RegisterCommand(int Client, long Asking, int Key, long Value, long Expected)
{
    private const int Bytes = 32;

    public Payload Encode(PayloadChunks chunks, int padding)
    {
        Span<byte> bytes = stackalloc byte[Bytes + padding];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Client);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[4..], Asking);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[12..], Key);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], Expected);
        bytes[Bytes..].Fill((byte)Value);
        return chunks.Copy(bytes);
    }

    public static RegisterCommand Decode(ReadOnlySpan<byte> bytes) =>
        new(
            BinaryPrimitives.ReadInt32LittleEndian(bytes),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]),
            BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..])
        );
}

/// <summary>
/// A minimal state machine for linearizability checks. Its register versions count writes, which exposes lost and duplicated ones
/// (<see cref="Checkers.VersionedModel"/>). It also keeps the last applied configuration, which every snapshot must include.
/// </summary>
internal sealed class RegisterMachine(int keys)
{
    private readonly (long Value, long Version)[] _registers = new (long, long)[keys];
    private ulong _sum; // the sum of the registers' fingerprints

    /// <summary>The number of commands applied, so that applying one twice changes the digest.</summary>
    public long Count { get; private set; }

    public ConfigurationAt? Configuration { get; set; }

    public (long Value, long Version) this[int key] => _registers[key];

    /// <summary>Returns whether the write succeeded, and the register's version afterwards.</summary>
    public (bool Done, long Version) Apply(in RegisterCommand command)
    {
        Count++;
        ref var register = ref _registers[command.Key];
        if (command.Expected >= 0 && command.Expected != register.Version)
            return (false, register.Version);
        _sum -= FingerprintOf(command.Key, register);
        register = (command.Value, register.Version + 1);
        _sum += FingerprintOf(command.Key, register);
        return (true, register.Version);
    }

    public ulong Digest
    {
        get
        {
            var print = new Fingerprint();
            print.Add(_sum + (ulong)Count);
            return print.Value;
        }
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(64 + 16 * _registers.Length);
        w.Int64(Count);
        foreach (var (value, version) in _registers)
        {
            w.Int64(value);
            w.Int64(version);
        }
        w.Int64(Configuration?.Index ?? 0);
        w.Sized(Configuration?.Configuration.Encode() ?? []);
        return w.Written.ToArray();
    }

    public bool Restore(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        Count = r.Int64();
        _sum = 0;
        for (int i = 0; i < _registers.Length; i++)
        {
            _registers[i] = (r.Int64(), r.Int64());
            if (_registers[i].Version > 0)
                _sum += FingerprintOf(i, _registers[i]);
        }
        long index = r.Int64();
        var configuration = ClusterConfiguration.Decode(r.Sized());
        Configuration = configuration is null ? null : new ConfigurationAt(index, configuration);
        return r.Ok && r.AtEnd;
    }

    private static ulong FingerprintOf(int key, (long Value, long Version) register)
    {
        if (register.Version == 0)
            return 0;
        var print = new Fingerprint();
        print.Add(key, register.Value, register.Version);
        return print.Value;
    }
}
