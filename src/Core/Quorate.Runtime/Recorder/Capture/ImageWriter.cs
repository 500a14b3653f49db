using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Runtime.Recorder.Capture;

/// <summary>
/// Captures a member's state between two turns by writing every reachable object. I/O interfaces are named, not copied. Writers are
/// compiled once per type, and arrays of plain structs are copied as bytes, so an image costs little more than a memory copy. The instance
/// is reused, and only on the event loop.
/// </summary>
internal sealed class ImageWriter(ImageExternals externals, Func<Connection, bool> isOpen)
{
    private const int PieceBytes = 1024 * 1024;
    private readonly Dictionary<object, int> _known = new(ReferenceEqualityComparer.Instance);
    private readonly List<object> _pending = [];
    private readonly Dictionary<Type, Shape> _shapes = [];
    private readonly Dictionary<Type, int> _named = [];
    private Func<ByteWriter, ByteWriter> _full = static w => w;
    private ByteWriter _out = new();
    private Type? _owner; // whose content is being written

    private sealed class Shape
    {
        public required string Name;
        public (string Key, ImageField Kind, Type FieldType, int Size)[] Fields = [];
        public Action<ImageWriter, object>? Write;
        public Type? Element;
        public ImageField ElementKind;
        public int ElementSize;
        public Action<ImageWriter, Array>? WriteElements;
    }

    /// <summary>Begins an image; <paramref name="full"/> takes a piece that is full and gives an empty one.</summary>
    public void Begin(ByteWriter into, Func<ByteWriter, ByteWriter> full)
    {
        _known.Clear();
        _named.Clear();
        _pending.Clear();
        _out = into;
        _full = full;
    }

    public ByteWriter Out => _out;

    /// <summary>Writes the contents of everything that was referred to. Returns the last piece.</summary>
    public ByteWriter End()
    {
        for (int i = 0; i < _pending.Count; i++)
        {
            var o = _pending[i];
            _owner = o.GetType();
            var shape = ShapeOf(_owner);
            if (shape.Element is not null)
                shape.WriteElements!(this, (Array)o);
            else
                shape.Write!(this, o);
            FlushIfFull();
        }
        _pending.Clear();
        _known.Clear();
        return _out;
    }

    /// <summary>Compiles the writers of all deterministic types in advance, because each takes a millisecond.</summary>
    public void Prepare()
    {
        foreach (var type in externals.Classes)
            ShapeOf(type);
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // inlining it for every field of every class would add seconds to a start
    public void Ref(object? o)
    {
        if (o is null)
        {
            _out.Byte((byte)ImageRef.Null);
            return;
        }
        if (_known.TryGetValue(o, out int known))
        {
            _out.Byte((byte)ImageRef.Known);
            _out.Var(known);
            return;
        }
        _known.Add(o, _known.Count);
        if (externals.TryName(o, out string name))
            Named(ImageRef.External, name);
        else if (o is string text)
            Named(ImageRef.Text, text);
        else if (o is Connection connection and not Wire.ChannelConnection)
            ConnectionRef(connection);
        else if (o is IRecordedHandle handle)
        {
            if (handle.Path is { } path)
                Named(ImageRef.File, path);
            else
                _out.Byte((byte)ImageRef.Handle);
        }
        else if (o is Delegate call)
            Call(call);
        else if (o is Type type)
            Named(ImageRef.TypeOf, ImageNames.Of(type));
        else
            Object(o);
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // as for Ref
    internal void Raw<T>(T value) => Unsafe.WriteUnaligned(ref MemoryMarshal.GetReference(_out.Take(Unsafe.SizeOf<T>())), value);

    private void Named(ImageRef kind, string text)
    {
        _out.Byte((byte)kind);
        _out.Text(text);
    }

    private void ConnectionRef(Connection connection)
    {
        Named(ImageRef.Connection, connection.RemoteAddress);
        _out.Var(connection.Number);
        _out.Bool(isOpen(connection));
    }

    private void Object(object o)
    {
        var type = o.GetType();
        _out.Byte((byte)(o is Array ? ImageRef.Array : ImageRef.Object));
        TypeRef(type);
        if (o is Array array)
            _out.Var(array.Length);
        _pending.Add(o);
    }

    private void TypeRef(Type type)
    {
        if (_named.TryGetValue(type, out int at))
        {
            _out.Var(at);
            return;
        }
        if (externals.IsForeign(type.IsArray ? type.GetElementType()! : type))
            throw new ImageException($"{type} cannot be recorded because it is not deterministic state, but {_owner?.Name} references it");
        at = _named.Count;
        _named.Add(type, at);
        var shape = ShapeOf(type);
        _out.Var(at);
        _out.Text(shape.Name);
        if (shape.Element is not null)
        {
            _out.Byte((byte)shape.ElementKind);
            if (shape.ElementKind == ImageField.Raw)
                _out.Var(shape.ElementSize);
            if (shape.ElementKind == ImageField.Struct)
                TypeRef(shape.Element);
            return;
        }
        _out.Var(shape.Fields.Length);
        foreach (var (key, kind, fieldType, size) in shape.Fields)
        {
            _out.Text(key);
            _out.Byte((byte)kind);
            if (kind == ImageField.Raw)
                _out.Var(size);
            if (kind == ImageField.Struct)
                TypeRef(fieldType);
        }
    }

    /// <summary>
    /// Writes a delegate as its method and target. A delegate into nondeterministic code is written as one that does nothing.
    /// </summary>
    private void Call(Delegate call)
    {
        var calls = call.GetInvocationList();
        if (calls.Length != 1)
            throw new ImageException($"{call.GetType()} is a multicast delegate, which cannot be recorded");
        if (call.Method.DeclaringType is not { } declaring || externals.IsForeign(declaring))
        {
            Named(ImageRef.Silent, ImageNames.Of(call.GetType()));
            return;
        }
        Named(ImageRef.Call, ImageNames.Of(call.GetType()));
        _out.Text(ImageNames.Of(declaring));
        _out.Text(call.Method.Name);
        Ref(call.Target);
    }

    private void FlushIfFull()
    {
        if (_out.Length >= PieceBytes)
            _out = _full(_out);
    }

    private void RawBytes(ReadOnlySpan<byte> bytes)
    {
        // Trailing zeros are omitted, because many buffers are only partly used.
        int used = bytes.LastIndexOfAnyExcept((byte)0) + 1;
        _out.Var(used);
        for (int at = 0; at < used; at += PieceBytes)
        {
            _out.Bytes(bytes.Slice(at, Math.Min(PieceBytes, used - at)));
            FlushIfFull();
        }
    }

    private Shape ShapeOf(Type type)
    {
        if (_shapes.TryGetValue(type, out var shape))
            return shape;
        shape = type.IsArray
            ? ArrayShape(type)
            : new Shape
            {
                Name = ImageNames.Of(type),
                Fields =
                [
                    .. ImageNames.FieldsOf(type).Select(f => (ImageNames.Key(f), KindOf(f.FieldType, out int size), f.FieldType, size)),
                ],
            };
        _shapes.Add(type, shape);
        if (!type.IsArray && !type.IsValueType)
            shape.Write = WriterOf(type);
        return shape;
    }

    private static Shape ArrayShape(Type type)
    {
        if (type.GetArrayRank() != 1)
            throw new ImageException($"{type} is a multidimensional array, which cannot be recorded");
        var element = type.GetElementType()!;
        var shape = new Shape
        {
            Name = ImageNames.Of(type),
            Element = element,
            ElementKind = KindOf(element, out int size),
        };
        shape.ElementSize = size;
        shape.WriteElements = shape.ElementKind switch
        {
            ImageField.Raw => (w, a) =>
                w.RawBytes(MemoryMarshal.CreateReadOnlySpan(ref MemoryMarshal.GetArrayDataReference(a), checked(a.Length * size))),
            ImageField.Reference => static (w, a) => w.References((object?[])a),
            _ => ElementsOf(element),
        };
        return shape;
    }

    private void References(object?[] array)
    {
        foreach (object? o in array)
        {
            Ref(o);
            FlushIfFull();
        }
    }

    private static ImageField KindOf(Type type, out int size)
    {
        size = 0;
        if (!type.IsValueType)
            return ImageField.Reference;
        if (type.IsByRefLike)
            throw new ImageException($"{type} is a ref struct, which cannot be recorded");
        if ((bool)s_holds.MakeGenericMethod(type).Invoke(null, null)!)
            return ImageField.Struct;
        size = (int)s_size.MakeGenericMethod(type).Invoke(null, null)!;
        return ImageField.Raw;
    }

    private static readonly MethodInfo s_holds = typeof(RuntimeHelpers).GetMethod(nameof(RuntimeHelpers.IsReferenceOrContainsReferences))!;
    private static readonly MethodInfo s_size = typeof(Unsafe).GetMethod(nameof(Unsafe.SizeOf))!;
    private static readonly MethodInfo s_raw = typeof(ImageWriter).GetMethod(nameof(Raw), BindingFlags.Instance | BindingFlags.NonPublic)!;
    private static readonly MethodInfo s_ref = typeof(ImageWriter).GetMethod(nameof(Ref))!;
    private static readonly MethodInfo s_structs = typeof(ImageWriter).GetMethod(
        nameof(Structs),
        BindingFlags.Static | BindingFlags.NonPublic
    )!;

    private static Action<ImageWriter, object> WriterOf(Type type)
    {
        var writer = Expression.Parameter(typeof(ImageWriter));
        var o = Expression.Parameter(typeof(object));
        var typed = Expression.Variable(type);
        var body = new List<Expression> { Expression.Assign(typed, Expression.Convert(o, type)) };
        AddFields(body, writer, typed, type);
        return Expression.Lambda<Action<ImageWriter, object>>(Expression.Block([typed], body), writer, o).Compile();
    }

    private static Action<ImageWriter, Array> ElementsOf(Type element)
    {
        var writer = Expression.Parameter(typeof(ImageWriter));
        var value = Expression.Parameter(element);
        var body = new List<Expression>();
        AddFields(body, writer, value, element);
        body.Add(Expression.Empty());
        var one = Expression
            .Lambda(typeof(Action<,>).MakeGenericType(typeof(ImageWriter), element), Expression.Block(body), writer, value)
            .Compile();
        return (Action<ImageWriter, Array>)s_structs.MakeGenericMethod(element).Invoke(null, [one])!;
    }

    private static Action<ImageWriter, Array> Structs<T>(Action<ImageWriter, T> one) =>
        (writer, array) =>
        {
            foreach (var value in (T[])array)
            {
                one(writer, value);
                writer.FlushIfFull();
            }
        };

    private static void AddFields(List<Expression> body, Expression writer, Expression instance, Type type)
    {
        foreach (var field in ImageNames.FieldsOf(type))
        {
            var value = Expression.Field(instance, field);
            switch (KindOf(field.FieldType, out _))
            {
                case ImageField.Raw:
                    body.Add(Expression.Call(writer, s_raw.MakeGenericMethod(field.FieldType), value));
                    break;
                case ImageField.Reference:
                    body.Add(Expression.Call(writer, s_ref, Expression.Convert(value, typeof(object))));
                    break;
                default:
                    AddFields(body, writer, value, field.FieldType);
                    break;
            }
        }
        if (body.Count == 0)
            body.Add(Expression.Empty());
    }
}

/// <summary>An I/O object that a member holds: an open file, which is identified by its path, or a handle without a path.</summary>
internal interface IRecordedHandle
{
    string? Path { get; }
}
