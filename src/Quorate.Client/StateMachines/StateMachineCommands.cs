using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace Quorate;

/// <summary>Marks a command of a <see cref="QuorateStateMachine{TState}"/> that has no result.</summary>
/// <remarks>The state machine's class needs one method whose first parameter is the command. The type's name is stored, so keep it.</remarks>
[SuppressMessage("Design", "CA1040", Justification = "The compiler checks calls with it.")]
public interface IStateMachineCommand;

/// <summary>Marks a command of a <see cref="QuorateStateMachine{TState}"/> that has a result.</summary>
/// <typeparam name="TResult">The return type of the method that applies the command.</typeparam>
public interface IStateMachineCommand<TResult> : IStateMachineCommand;

/// <summary>The exception with which a command refuses before it has changed the state. Its caller receives it.</summary>
/// <remarks>Unlike any other exception, it causes no undo, which is slow for a large state. Changes that were made before it remain.</remarks>
/// <param name="message">Why the command was refused.</param>
public class StateMachineRefusalException(string message) : Exception(message);

/// <summary>Declares the version of a state machine's class. Raise it when you change a rule or a field. The default is 1.</summary>
/// <remarks>Keep the old rule for commands whose <see cref="StateMachineContext.Version"/> is lower.</remarks>
/// <param name="version">The version, which must be positive.</param>
[AttributeUsage(AttributeTargets.Class)]
public sealed class StateMachineVersionAttribute(int version) : Attribute
{
    /// <summary>Gets the version.</summary>
    public int Version { get; } = version;
}

/// <summary>Gives a command the time and random numbers, which are the same in every copy. Add it as the method's second parameter.</summary>
/// <remarks>Create one yourself to test the class without a cluster.</remarks>
/// <param name="now">The time of the command.</param>
/// <param name="version">The version whose rules apply.</param>
/// <param name="seed">The value from which random numbers are derived.</param>
public sealed class StateMachineContext(DateTimeOffset now, int version = 1, Guid seed = default)
{
    private int _draws;

    /// <summary>Gets the time at which the cluster stored the command. Only a repair can make it fall.</summary>
    public DateTimeOffset Now => now;

    /// <summary>Gets the version whose rules apply. It rises with a command once all open copies declare a higher one.</summary>
    public int Version => version;

    /// <summary>Gets a generator of random numbers. They are not secret from users who may read the state machine.</summary>
    public Random Random => field ??= new(BinaryPrimitives.ReadInt32LittleEndian(Draw()));

    internal int Index { get; init; }

    /// <summary>Returns a new unique id.</summary>
    public Guid NewGuid()
    {
        byte[] bytes = Draw();
        (bytes[7], bytes[8]) = ((byte)(bytes[7] & 0x0f | 0x40), (byte)(bytes[8] & 0x3f | 0x80)); // UUID version 4
        return new(bytes.AsSpan(0, 16));
    }

    private byte[] Draw()
    {
        Span<byte> input = stackalloc byte[24];
        seed.TryWriteBytes(input);
        BinaryPrimitives.WriteInt32LittleEndian(input[16..], Index);
        BinaryPrimitives.WriteInt32LittleEndian(input[20..], _draws++);
        return SHA256.HashData(input);
    }
}
