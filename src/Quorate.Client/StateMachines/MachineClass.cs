using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Quorate.Client.StateMachines;

/// <summary>Checks the application's class, and calls its methods.</summary>
[RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
internal sealed class MachineClass
{
    private const BindingFlags Methods = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>A copy of release 0.4 would stop at a deeper command.</summary>
    private const int MaxCommandDepth = 1000;
    private readonly Dictionary<Type, Handler> _handlers = [];

    public MachineClass(Type type)
    {
        using var culture = InvariantCultureScope.Enter();
        Version = type.GetCustomAttribute<StateMachineVersionAttribute>()?.Version ?? 1;
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(Version);
        Build = type.Module.ModuleVersionId.GetHashCode();
        var (state, commands) = (new Codecs(type.Assembly, acceptsViews: false), new Codecs(type.Assembly, acceptsViews: true));
        State = state.GetExact(type);
        var methods = type.GetMethods(Methods).Where(IsHandler).ToLookup(static method => method.GetParameters()[0].ParameterType);
        foreach (var candidates in methods)
            _handlers[candidates.Key] = CreateHandler(commands, candidates.Key, [.. candidates]);
        if (_handlers.Count == 0)
            throw new NotSupportedException($"{type} has no commands. Add a method whose parameter implements IStateMachineCommand.");
        Commands = commands.AddChoices(new(typeof(IStateMachineCommand), null) { MaxDepth = MaxCommandDepth }, _handlers.Keys, "command");
        Hazards = ClassHazards.Find(type, [.. state.Objects, .. commands.Objects]);
        (StateNames, CommandNames) = (MemberNames.ReadableBy(State, withValues: false), MemberNames.ReadableBy(Commands, withValues: true));
        Schema = CommandSchema.Of(Commands);
        Initial = State.Encode(Activator.CreateInstance(type));
        if (!Initial.Span.SequenceEqual(State.Encode(Activator.CreateInstance(type)).Span))
            throw new NotSupportedException(
                $"Two new instances of {type} differ. Set times and random values in a command, from its context."
            );
    }

    public int Version { get; }

    /// <summary>Gets a number that changes with the code in the class's assembly.</summary>
    public int Build { get; }

    public Codec State { get; }

    public Codec Commands { get; }

    public List<Hazard> Hazards { get; }

    public ReadOnlyMemory<byte> Initial { get; }

    public string StateNames { get; }

    public string CommandNames { get; }

    public CommandSchema Schema { get; }

    /// <summary>Encodes a command, and decodes it again, because a command that cannot be read would stop all copies.</summary>
    /// <returns>The decoded command only if it is immutable, so that neither the caller's culture nor an earlier run can affect it.</returns>
    public (ReadOnlyMemory<byte> Bytes, object? Decoded) Encode(IStateMachineCommand command)
    {
        if (!_handlers.TryGetValue(command.GetType(), out var handler))
            throw new ArgumentException(
                $"{State.Type} has no method whose parameters are a {command.GetType()} and an optional StateMachineContext.",
                nameof(command)
            );
        var bytes = Commands.Encode(command);
        if (bytes.Length > MachineRecord.MaxCommandBytes)
            throw new ArgumentException(
                $"The command has {bytes.Length} bytes. The limit is {MachineRecord.MaxCommandBytes}.",
                nameof(command)
            );
        object? decoded = Commands.Decode(bytes.Span);
        return (bytes, handler.Command.IsImmutable ? decoded : null);
    }

    public object? Apply(object state, object command, StateMachineContext context)
    {
        var handler = _handlers[command.GetType()];
        return handler.TakesContext ? handler.Method.Invoke(state, command, context) : handler.Method.Invoke(state, command);
    }

    public object? CopyResult(object command, object? result) => _handlers[command.GetType()].Result?.Copy(result);

    public Codec CreateResultCodec(Type type) => new Codecs(State.Type.Assembly, acceptsViews: true).Get(type, "result");

    private static bool IsHandler(MethodInfo method) =>
        method is { IsSpecialName: false, IsGenericMethod: false }
        && !method.IsDefined(typeof(CompilerGeneratedAttribute))
        && method.GetParameters() is [{ ParameterType: { IsAbstract: false } command }, .. var rest]
        && command.IsAssignableTo(typeof(IStateMachineCommand))
        && (rest is [] || (rest is [var second] && second.ParameterType == typeof(StateMachineContext)));

    /// <summary>Finds a method such as <c>Apply(IStateMachineCommand)</c>, whose helper must not be taken for the handler.</summary>
    private static bool IsDispatcher(MethodInfo method, Type command) =>
        method.GetParameters() is [{ ParameterType: var first }, ..]
        && first.IsAssignableFrom(command)
        && (method.Name == "Apply" || (method.IsPublic && first.IsAbstract && first.IsAssignableTo(typeof(IStateMachineCommand))));

    private Handler CreateHandler(Codecs commands, Type command, MethodInfo[] candidates)
    {
        if ((candidates is [_] ? candidates : Array.FindAll(candidates, static one => one.Name == "Apply")) is not [var method])
            throw new NotSupportedException(
                $"{State.Type} has several methods that take a {command.Name}. Name exactly one of them Apply."
            );
        if (method.Name != "Apply" && Array.Find(State.Type.GetMethods(Methods), one => IsDispatcher(one, command)) is { } bypassed)
            throw new NotSupportedException(
                $"{State.Type}.{method.Name} would receive each {command.Name} instead of {bypassed.Name}. Add a method Apply({command.Name})."
            );
        var result = command.GetInterface(typeof(IStateMachineCommand<>).Name)?.GenericTypeArguments[0];
        if (!method.ReturnType.IsAssignableTo(result ?? typeof(void)) || method.IsDefined(typeof(AsyncStateMachineAttribute)))
            throw new NotSupportedException(
                $"{State.Type}.{method.Name}({command.Name}) must be synchronous and return {result?.ToString() ?? "void"}, "
                    + "as the command's IStateMachineCommand interface declares."
            );
        return new(
            commands.Get(command, "command"),
            MethodInvoker.Create(method),
            method.GetParameters().Length == 2,
            result is null ? null : CreateResultCodec(result)
        );
    }

    private sealed record Handler(Codec Command, MethodInvoker Method, bool TakesContext, Codec? Result);
}
