using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Runtime.Recorder.Capture;

/// <summary>
/// Rebuilds a member from a state image. Fields are matched by name. A field that the image lacks gets an empty collection or its default
/// value, so that a build with planted bugs can read a regular record. A field that this build lacks is an error.
/// </summary>
internal sealed class ImageReader(
    Func<ReadOnlyMemory<byte>> next,
    ImageExternals externals,
    Func<long, string, bool, Connection> connection,
    Func<string?, object> handle
)
{
    private readonly List<object?> _objects = [];
    private readonly List<(object Value, Shape Shape)> _pending = [];
    private readonly List<Shape> _shapes = [];
    private ReadOnlyMemory<byte> _piece;
    private int _at;

    private sealed class Shape
    {
        public required Type Type;
        public List<(FieldInfo? Field, ImageField Kind, int Size, Shape? Inner)> Fields = [];
        public List<FieldInfo> Unknown = [];
        public Type? Element;
        public ImageField ElementKind;
        public int ElementSize;
        public Shape? Inner;
    }

    public byte Byte() => _at < _piece.Length ? _piece.Span[_at++] : Bytes(1)[0];

    public long Var()
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte b = Byte();
            value |= (ulong)(b & 0x7f) << shift;
            if (b < 0x80)
                return (long)value;
        }
    }

    public byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        Fill(bytes);
        return bytes;
    }

    public string Text() => System.Text.Encoding.UTF8.GetString(Bytes(BitConverter.ToInt32(Bytes(4))));

    /// <summary>Reads the contents of everything that was referred to.</summary>
    public void End()
    {
        for (int i = 0; i < _pending.Count; i++)
        {
            var (o, shape) = _pending[i];
            if (o is Array array)
                Elements(array, shape);
            else
                Fields(o, shape);
        }
    }

    public object? Ref()
    {
        var kind = (ImageRef)Byte();
        switch (kind)
        {
            case ImageRef.Null:
                return null;
            case ImageRef.Known:
                return _objects[(int)Var()];
        }
        int at = _objects.Count;
        _objects.Add(null);
        return _objects[at] = kind switch
        {
            ImageRef.External => externals.Find(Text()),
            ImageRef.Text => Text(),
            ImageRef.TypeOf => ImageNames.Find(Text()),
            ImageRef.Connection => ReadConnection(),
            ImageRef.File => handle(Text()),
            ImageRef.Handle => handle(null),
            ImageRef.Silent => Silent(ImageNames.Find(Text())),
            ImageRef.Call => ReadCall(),
            ImageRef.Array => ReadArray(),
            ImageRef.Object => ReadObject(),
            _ => throw new ImageException($"the state image contains a reference of unknown kind {(byte)kind}"),
        };
    }

    private Connection ReadConnection()
    {
        string remote = Text();
        long number = Var();
        return connection(number, remote, Byte() != 0);
    }

    private Array ReadArray()
    {
        var shape = TypeRef();
        var array = Array.CreateInstance(shape.Element!, checked((int)Var()));
        _pending.Add((array, shape));
        return array;
    }

    private object ReadObject()
    {
        var shape = TypeRef();
        object o = RuntimeHelpers.GetUninitializedObject(shape.Type);
        _pending.Add((o, shape));
        return o;
    }

    private Delegate ReadCall()
    {
        var type = ImageNames.Find(Text());
        var declaring = ImageNames.Find(Text());
        string name = Text();
        object? target = Ref();
        var signature = type.GetMethod("Invoke")!.GetParameters().Select(p => p.ParameterType).ToArray();
        var flags =
            BindingFlags.Public
            | BindingFlags.NonPublic
            | BindingFlags.DeclaredOnly
            | (target is null ? BindingFlags.Static : BindingFlags.Instance | BindingFlags.Static);
        var method = declaring.GetMethod(name, flags, signature) ?? throw ImageException.Missing($"the method {declaring}.{name}");
        return method.IsStatic ? Delegate.CreateDelegate(type, method) : Delegate.CreateDelegate(type, target, method);
    }

    private static Delegate Silent(Type type)
    {
        var invoke = type.GetMethod("Invoke")!;
        var parameters = invoke.GetParameters().Select(p => Expression.Parameter(p.ParameterType)).ToArray();
        return Expression.Lambda(type, Expression.Default(invoke.ReturnType), parameters).Compile();
    }

    private Shape TypeRef()
    {
        int at = (int)Var();
        if (at < _shapes.Count)
            return _shapes[at];
        var type = ImageNames.Find(Text());
        var shape = new Shape { Type = type };
        _shapes.Add(shape);
        if (type.IsArray)
        {
            shape.Element = type.GetElementType();
            shape.ElementKind = (ImageField)Byte();
            if (shape.ElementKind == ImageField.Raw)
                shape.ElementSize = Sized(shape.Element!, (int)Var());
            if (shape.ElementKind == ImageField.Struct)
                shape.Inner = TypeRef();
            return shape;
        }
        var own = ImageNames.FieldsOf(type).ToDictionary(ImageNames.Key);
        int count = (int)Var();
        for (int i = 0; i < count; i++)
        {
            string key = Text();
            var kind = (ImageField)Byte();
            if (!own.Remove(key, out var field))
                throw ImageException.Missing($"the field {key} of {type.Name}");
            int size = kind == ImageField.Raw ? Sized(field.FieldType, (int)Var()) : 0;
            shape.Fields.Add((field, kind, size, kind == ImageField.Struct ? TypeRef() : null));
        }
        shape.Unknown.AddRange(own.Values);
        return shape;
    }

    private static int Sized(Type type, int size)
    {
        int own = (int)typeof(Unsafe).GetMethod(nameof(Unsafe.SizeOf))!.MakeGenericMethod(type).Invoke(null, null)!;
        return own == size
            ? size
            : throw new ImageException(
                $"{type} has {own} bytes in this build, but {size} in the flight record. Replay it with the build that recorded it"
            );
    }

    private void Fields(object o, Shape shape)
    {
        foreach (var (field, kind, size, inner) in shape.Fields)
            field!.SetValue(o, Value(field.FieldType, kind, size, inner));
        foreach (var field in shape.Unknown)
            if (field.FieldType.Namespace == "System.Collections.Generic" && field.FieldType.GetConstructor([]) is not null)
                field.SetValue(o, Activator.CreateInstance(field.FieldType));
    }

    private object? Value(Type type, ImageField kind, int size, Shape? inner)
    {
        switch (kind)
        {
            case ImageField.Reference:
                return Ref();
            case ImageField.Raw:
                return RawValue(type, Bytes(size));
            case ImageField.Struct when Nullable.GetUnderlyingType(type) is not null:
                bool has = (bool)Value(typeof(bool), inner!.Fields[0].Kind, inner.Fields[0].Size, null)!;
                object? held = Value(inner.Fields[1].Field!.FieldType, inner.Fields[1].Kind, inner.Fields[1].Size, inner.Fields[1].Inner);
                return has ? held : null;
            default:
                object boxed = RuntimeHelpers.GetUninitializedObject(type);
                Fields(boxed, inner!);
                return boxed;
        }
    }

    private object? RawValue(Type type, byte[] bytes)
    {
        if (!_boxers.TryGetValue(type, out var box))
            _boxers.Add(type, box = s_box.MakeGenericMethod(type).CreateDelegate<Func<byte[], object?>>());
        return box(bytes);
    }

    private readonly Dictionary<Type, Func<byte[], object?>> _boxers = [];
    private static readonly MethodInfo s_box = typeof(ImageReader).GetMethod(nameof(Box), BindingFlags.Static | BindingFlags.NonPublic)!;

    private static object? Box<T>(byte[] bytes) => Unsafe.ReadUnaligned<T>(ref bytes[0]);

    private void Elements(Array array, Shape shape)
    {
        switch (shape.ElementKind)
        {
            case ImageField.Raw:
                int used = (int)Var();
                Fill(
                    MemoryMarshal.CreateSpan(ref MemoryMarshal.GetArrayDataReference(array), checked(array.Length * shape.ElementSize))[
                        ..used
                    ]
                );
                break;
            case ImageField.Reference:
                var references = (object?[])array;
                for (int i = 0; i < references.Length; i++)
                    references[i] = Ref();
                break;
            default:
                for (int i = 0; i < array.Length; i++)
                    array.SetValue(Value(shape.Element!, ImageField.Struct, 0, shape.Inner), i);
                break;
        }
    }

    private void Fill(Span<byte> into)
    {
        while (into.Length > 0)
        {
            if (_at == _piece.Length)
            {
                _piece = next();
                _at = 0;
            }
            int count = Math.Min(into.Length, _piece.Length - _at);
            _piece.Span.Slice(_at, count).CopyTo(into);
            _at += count;
            into = into[count..];
        }
    }
}
