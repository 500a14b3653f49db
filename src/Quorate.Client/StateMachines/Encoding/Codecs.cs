using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Quorate.Client.StateMachines;

/// <summary>Creates the codecs of a type and of all types that it refers to, and refuses types that copies cannot share.</summary>
/// <param name="home">The state machine's assembly, which is searched for derived types.</param>
[RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
internal sealed class Codecs(Assembly home, bool acceptsViews)
{
    /// <summary>The collections whose order does not depend on hash codes. An interface is usually the first one that fits.</summary>
    private static readonly Type[] s_collections =
    [
        typeof(List<>),
        typeof(HashSet<>),
        typeof(SortedSet<>),
        typeof(Queue<>),
        typeof(Stack<>),
        typeof(LinkedList<>),
        typeof(ImmutableArray<>),
        typeof(ImmutableList<>),
        typeof(Dictionary<,>),
        typeof(SortedDictionary<,>),
        typeof(SortedList<,>),
    ];

    /// <summary>.NET 8 lacks this type. It stands for no interface, because copies of release 0.4 must list the same type tags.</summary>
    private static readonly Type? s_ordered = Type.GetType("System.Collections.Generic.OrderedDictionary`2, System.Collections");

    private readonly Dictionary<Type, Codec> _created = [];

    /// <summary>Gets the codecs of all classes and structs so far.</summary>
    public List<ObjectCodec> Objects { get; } = [];

    public Codec Get(Type type, string place)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return _created.GetValueOrDefault(type)
            ?? (_created[type] = ScalarCodecs.Find(type) ?? FindCollection(type, place) ?? CreateObject(type, place, type.IsSealed));
    }

    /// <summary>Gets the codec of the state machine's class, whose derived classes are other state machines.</summary>
    public Codec GetExact(Type type) => CreateObject(type, "state", isExact: true);

    public ChoiceCodec AddChoices(ChoiceCodec codec, IEnumerable<Type> types, string place)
    {
        foreach (var type in types)
            codec.Add(Get(type, place));
        return codec;
    }

    private Codec? FindCollection(Type type, string place)
    {
        if (type.IsVariableBoundArray)
            return new RectangularArrayCodec(type, Get(type.GetElementType()!, place));
        var arguments = type.IsSZArray ? [type.GetElementType()!] : type.GenericTypeArguments;
        if (
            type.IsSZArray
            || (Codec.DefinitionOf(type) is { } definition && (definition == s_ordered || s_collections.Contains(definition)))
        )
        {
            var item = arguments is [var only] ? only : typeof(KeyValuePair<,>).MakeGenericType(arguments);
            return (Codec?)Activator.CreateInstance(typeof(CollectionCodec<>).MakeGenericType(item), type, Get(item, place), acceptsViews);
        }
        if (Codec.DefinitionOf(type) == typeof(PriorityQueue<,>))
        {
            var items = Get(typeof(ValueTuple<,>).MakeGenericType(arguments), place);
            return (Codec?)Activator.CreateInstance(typeof(PriorityQueueCodec<,>).MakeGenericType(arguments), type, items);
        }
        var implementations = s_collections
            .Where(known => known.GetGenericArguments().Length == arguments.Length)
            .Select(known => known.MakeGenericType(arguments))
            .Concat(arguments.Select(static item => item.MakeArrayType()));
        return type.IsInterface && implementations.Where(type.IsAssignableFrom).ToArray() is [var usual, .. var others]
            ? AddChoices(new(type, Get(usual, place)), others, place)
            : null;
    }

    /// <summary>Registers the codec before it looks at the fields, which may refer to the same type.</summary>
    private Codec CreateObject(Type type, string place, bool isExact)
    {
        if (Codec.IsOpaque(type) || type.IsPointer || (!type.IsInterface && ObjectCodec.WithBaseTypes(type).Any(Codec.IsOpaque)))
            throw new NotSupportedException(
                $"The {place} uses the type {type}, which cannot be copied. Use only your own data types, numbers, strings, times, "
                    + "arrays, and collections such as List, Dictionary and HashSet. Locks and concurrent collections are not needed, "
                    + "and WaitUntilAsync replaces events."
            );
        var exact = type.IsAbstract ? null : new ObjectCodec(type);
        Type[] derived = isExact ? [] : [.. DerivedFrom(type)];
        var codec = _created[type] = exact is not null && derived is [] ? exact : new ChoiceCodec(type, exact);
        if (exact is not null)
            Objects.Add(exact);
        exact?.FindFields(this);
        return codec is ChoiceCodec choice ? AddChoices(choice, derived, place) : codec;
    }

    private IEnumerable<Type> DerivedFrom(Type type) =>
        new HashSet<Assembly> { home, type.Assembly }
            .SelectMany(static assembly => assembly.GetTypes())
            .Where(other =>
                other != type && other is { IsAbstract: false, ContainsGenericParameters: false } && other.IsAssignableTo(type)
            );
}
