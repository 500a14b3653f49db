using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Adapts a format composed at run time to its key type. Ahead-of-time code cannot create generic types then.</summary>
internal sealed class BoxedKeys<T>(KeyFormat format) : KeyFormat<T>(format.Family)
{
    public override IComparer<T> Order => Comparer<T>.Create((a, b) => BytesOf(a).AsSpan().SequenceCompareTo(BytesOf(b)));

    public override void Write(T key, ByteWriter into) => format.WriteBoxed(key!, into, isLast: true);

    public override void WriteFirst(T key, ByteWriter into) => format.WriteBoxed(key!, into, isLast: false);

    public override T Read(ReadOnlySpan<byte> key) => (T)format.ReadBoxed(ref key, isLast: true);

    public override T ReadFirst(ReadOnlySpan<byte> keys, out int length)
    {
        var rest = keys;
        var key = (T)format.ReadBoxed(ref rest, isLast: false);
        length = keys.Length - rest.Length;
        return key;
    }
}

/// <summary>Encodes enum keys as their underlying integers.</summary>
internal sealed class EnumKeys(Type type, KeyFormat numbers) : KeyFormat
{
    public override KeyFamily Family => numbers.Family;

    public override void WriteBoxed(object key, ByteWriter into, bool isLast) =>
        numbers.WriteBoxed(Convert.ChangeType(key, Enum.GetUnderlyingType(type), CultureInfo.InvariantCulture), into, isLast);

    public override object ReadBoxed(ref ReadOnlySpan<byte> keys, bool isLast) => Enum.ToObject(type, numbers.ReadBoxed(ref keys, isLast));
}

/// <summary>Encodes tuple keys as the concatenation of their elements.</summary>
internal sealed class TupleKeys(ConstructorInfo constructor, KeyFormat[] elements, KeyFamily family) : KeyFormat
{
    /// <summary>The trimmer keeps these constructors, because each call names its type.</summary>
    private static readonly ConstructorInfo[] s_constructors =
    [
        typeof(ValueTuple<,>).GetConstructors()[0],
        typeof(ValueTuple<,,>).GetConstructors()[0],
        typeof(ValueTuple<,,,>).GetConstructors()[0],
        typeof(ValueTuple<,,,,>).GetConstructors()[0],
        typeof(ValueTuple<,,,,,>).GetConstructors()[0],
        typeof(ValueTuple<,,,,,,>).GetConstructors()[0],
    ];

    public override KeyFamily Family => family;

    /// <returns>The format, or <see langword="null"/> if the type is not a tuple of key types.</returns>
    public static TupleKeys? TryCreate(Type type, Func<Type, KeyFormat?> find)
    {
        if (!type.IsGenericType || Array.Find(s_constructors, c => c.DeclaringType == type.GetGenericTypeDefinition()) is not { } open)
            return null;
        KeyFormat[] elements = [.. type.GenericTypeArguments.Select(find).OfType<KeyFormat>()];
        KeyPart[] parts = [.. elements.SelectMany(static element => element.Family.Parts)];
        return elements.Length == type.GenericTypeArguments.Length && parts.Length <= KeyFamily.MaxParts
            ? new((ConstructorInfo)type.GetMemberWithSameMetadataDefinitionAs(open), elements, KeyFamily.Of(parts))
            : null;
    }

    public override void WriteBoxed(object key, ByteWriter into, bool isLast)
    {
        for (int i = 0; i < elements.Length; i++)
            elements[i].WriteBoxed(((ITuple)key)[i]!, into, isLast && i == elements.Length - 1);
    }

    public override object ReadBoxed(ref ReadOnlySpan<byte> keys, bool isLast)
    {
        object[] values = new object[elements.Length];
        for (int i = 0; i < values.Length; i++)
            values[i] = elements[i].ReadBoxed(ref keys, isLast && i == values.Length - 1);
        return constructor.Invoke(values);
    }
}
