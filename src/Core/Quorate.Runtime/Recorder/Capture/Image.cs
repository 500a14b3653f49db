using System.Reflection;

namespace Quorate.Runtime.Recorder.Capture;

/// <summary>The encodings of a reference in a state image.</summary>
internal enum ImageRef : byte
{
    Null = 0,
    Known = 1,
    External = 2,
    Text = 3,
    Array = 4,
    Object = 5,
    Call = 6,

    /// <summary>A delegate into nondeterministic code, such as a caller that awaits an answer. It does nothing in a replay.</summary>
    Silent = 7,
    Connection = 8,

    /// <summary>An open file, by its path.</summary>
    File = 9,

    /// <summary>A handle without state, such as a lock.</summary>
    Handle = 10,
    TypeOf = 11,
}

/// <summary>The encodings of a field in a state image.</summary>
internal enum ImageField : byte
{
    Reference = 0,

    /// <summary>A value without references, copied as raw bytes.</summary>
    Raw = 1,

    /// <summary>A struct with references in it, field by field.</summary>
    Struct = 2,
}

/// <summary>
/// The exception that is thrown when a member's state cannot be captured or restored, because it contains an object that is neither plain
/// data nor known by name.
/// </summary>
internal sealed class ImageException(string message) : Exception(message)
{
    public static ImageException Missing(string what) =>
        new($"the flight record refers to {what}, which this build does not have. Replay it with the build that recorded it");
}

/// <summary>
/// The objects that a state image names instead of copying: the I/O interfaces, and the static read-only objects of the deterministic
/// assemblies. Recording and replay build the same table.
/// </summary>
internal sealed class ImageExternals
{
    private static readonly string[] s_assemblies =
    [
        "Quorate.Kernel",
        "Quorate.Protocols",
        "Quorate.Primitives",
        "Quorate.Storage",
        "Quorate.Transport",
        "Quorate.Runtime",
        "Quorate.ZooKeeper",
        "Quorate.Typed",
        "Quorate.Wire",
    ];

    /// <summary>The namespaces whose objects hold threads, sockets, files or keys, and are therefore never copied.</summary>
    private static readonly string[] s_ioNamespaces =
    [
        "Quorate.Wire.Tls",
        "Quorate.Storage.FileSystem",
        "Quorate.Transport.Sockets",
        "Quorate.Runtime.Signatures.Cryptography",
        "Quorate.Runtime.Recorder.Capture",
        "Quorate.Runtime.Recorder.Doors",
        "Quorate.Client",
        "Quorate.Hosting",
        "Quorate.Shell",
        "Quorate.Doors",
        "Quorate.Commands",
    ];

    private readonly Dictionary<object, string> _names = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, object> _objects = [];
    private readonly HashSet<Type> _deterministic = [];

    /// <summary>Gets the classes of the deterministic assemblies.</summary>
    public List<Type> Classes { get; } = [];

    public ImageExternals()
    {
        string here = Path.GetDirectoryName(typeof(ImageExternals).Assembly.Location)!;
        foreach (string assembly in s_assemblies)
        {
            if (!File.Exists(Path.Join(here, assembly + ".dll")))
                continue; // this program does not include the assembly
            foreach (var type in Assembly.Load(assembly).GetTypes())
            {
                if (type.ContainsGenericParameters || IsIO(type))
                    continue;
                if (
                    type is { IsClass: true, IsAbstract: false }
                    && !type.IsAssignableTo(typeof(Delegate))
                    && !type.IsAssignableTo(typeof(Exception))
                    && !type.IsAssignableTo(typeof(Attribute))
                )
                    Classes.Add(type);
                foreach (
                    var field in type.GetFields(
                        BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
                    )
                )
                    if (field is { IsLiteral: false, IsInitOnly: true, FieldType.IsValueType: false } && field.GetValue(null) is { } value)
                        Add($"{type.FullName}|{field.Name}", value);
            }
        }
    }

    /// <summary>Marks a type outside those assemblies as deterministic, such as the frontend factory.</summary>
    public void AddDeterministic(Type type) => _deterministic.Add(type);

    public void Add(string name, object value)
    {
        _objects.TryAdd(name, value);
        _names.TryAdd(value, name);
    }

    public bool TryName(object value, out string name) => _names.TryGetValue(value, out name!);

    public object Find(string name) =>
        _objects.TryGetValue(name, out var value) ? value : throw ImageException.Missing($"the object {name}");

    /// <summary>Determines whether a type belongs to the I/O side, which an image never contains.</summary>
    public bool IsForeign(Type type)
    {
        for (var t = type; t is not null; t = t.DeclaringType)
            if (_deterministic.Contains(t))
                return false;
        string space = type.Namespace ?? "";
        if (space.Length == 0)
            return type.Assembly.GetName().Name?.StartsWith("Quorate", StringComparison.Ordinal) != true; // what the compiler makes of a collection expression
        if (space.StartsWith("Quorate", StringComparison.Ordinal))
            return IsIO(type);
        return !(space is "System" or "System.Text" || space.StartsWith("System.Collections", StringComparison.Ordinal));
    }

    private static bool IsIO(Type type) =>
        type.Namespace is { } space && (s_ioNamespaces.Contains(space) || space.StartsWith("Quorate.Cli.", StringComparison.Ordinal));
}

/// <summary>
/// Formats and resolves type names without assembly versions, so that another build of the same sources can read an image.
/// </summary>
internal static class ImageNames
{
    public const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static string Of(Type type)
    {
        if (type.IsArray)
            return Of(type.GetElementType()!) + "[]";
        if (!type.IsGenericType)
            return $"{type.FullName}, {type.Assembly.GetName().Name}";
        var arguments = string.Join(";", type.GetGenericArguments().Select(a => "<" + Of(a) + ">"));
        return $"{type.GetGenericTypeDefinition().FullName}{{{arguments}}}, {type.Assembly.GetName().Name}";
    }

    public static Type Find(string name)
    {
        if (name.EndsWith("[]", StringComparison.Ordinal))
            return Find(name[..^2]).MakeArrayType();
        int open = name.IndexOf('{', StringComparison.Ordinal);
        if (open < 0)
            return Type.GetType(name) ?? throw ImageException.Missing($"the type {name}");
        int close = name.LastIndexOf('}');
        var definition = Type.GetType(name[..open] + name[(close + 1)..]) ?? throw ImageException.Missing($"the type {name}");
        var arguments = new List<Type>();
        for (int at = open + 1, depth = 0, from = at; at < close; at++)
        {
            if (name[at] == '<' && depth++ == 0)
                from = at + 1;
            else if (name[at] == '>' && --depth == 0)
                arguments.Add(Find(name[from..at]));
        }
        return definition.MakeGenericType([.. arguments]);
    }

    /// <summary>Instance fields, the base class's first.</summary>
    public static List<FieldInfo> FieldsOf(Type type)
    {
        var fields = type.BaseType is { } above && above != typeof(object) && above != typeof(ValueType) ? FieldsOf(above) : [];
        var own = type.GetFields(Fields);
        Array.Sort(own, (a, b) => a.MetadataToken.CompareTo(b.MetadataToken));
        fields.AddRange(own);
        return fields;
    }

    public static string Key(FieldInfo field) => field.DeclaringType!.Name + "." + field.Name;
}
