using System.Reflection;
using System.Runtime.CompilerServices;

namespace Quorate.Release.Tests.Contracts;

/// <summary>Describes a public API, with one line for each type, base type and member that a program can use.</summary>
internal static class ApiLines
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Dictionary<Type, string> s_keywords = new()
    {
        [typeof(void)] = "void",
        [typeof(bool)] = "bool",
        [typeof(byte)] = "byte",
        [typeof(int)] = "int",
        [typeof(uint)] = "uint",
        [typeof(long)] = "long",
        [typeof(ulong)] = "ulong",
        [typeof(double)] = "double",
        [typeof(string)] = "string",
        [typeof(object)] = "object",
    };

    private static readonly Type[] s_implicitBaseTypes = [typeof(object), typeof(ValueType), typeof(Enum)];

    public static IEnumerable<string> Of(IEnumerable<Type> types) => types.SelectMany(Of).Distinct().Order(StringComparer.Ordinal);

    private static IEnumerable<string> Of(Type type)
    {
        string name = NameOf(type);
        yield return $"{KindOf(type)} {name}";
        if (type.BaseType is { } parent && !s_implicitBaseTypes.Contains(parent))
            yield return $"{name} : {NameOf(parent)}";
        foreach (var implemented in type.GetInterfaces().Where(i => i.IsVisible))
            yield return $"{name} : {NameOf(implemented)}";
        foreach (var member in type.GetMembers(Declared))
        foreach (string line in Of(member, name))
            yield return line;
    }

    private static IEnumerable<string> Of(MemberInfo member, string type) =>
        member switch
        {
            FieldInfo { IsSpecialName: false } f when f.IsPublic || f.IsFamily =>
            [
                $"{type}.{f.Name} : {NameOf(f.FieldType)}{(f.IsLiteral ? " = " + f.GetRawConstantValue() : "")}",
            ],
            ConstructorInfo c when IsAccessible(c) => [$"new {type}({Parameters(c)})"],
            PropertyInfo p => p.GetAccessors(nonPublic: true)
                .Where(IsAccessible)
                .Select(a => $"{StaticPrefix(a)}{type}.{p.Name} : {NameOf(p.PropertyType)}, {AccessorOf(a)}"),
            MethodInfo { IsSpecialName: false } m when IsAccessible(m) =>
            [
                $"{StaticPrefix(m)}{type}.{m.Name}{GenericOf(m)}({Parameters(m)}) : {NameOf(m.ReturnType)}",
            ],
            MethodInfo m when IsAccessible(m) && m.Name.StartsWith("op_", StringComparison.Ordinal) =>
            [
                $"{type}.{m.Name}({Parameters(m)}) : {NameOf(m.ReturnType)}",
            ],
            _ => [],
        };

    private static bool IsAccessible(MethodBase method) => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly;

    private static string StaticPrefix(MethodInfo method) => method.IsStatic ? "static " : "";

    private static string KindOf(Type type) =>
        type switch
        {
            { IsInterface: true } => "interface",
            { IsEnum: true } => "enum",
            { IsValueType: true } => "struct",
            _ => type.IsAssignableTo(typeof(Delegate)) ? "delegate" : "class",
        };

    private static string AccessorOf(MethodInfo accessor) =>
        accessor.Name.StartsWith("get_", StringComparison.Ordinal) ? "get"
        : accessor.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) ? "init"
        : "set";

    private static string GenericOf(MethodInfo method) =>
        method.IsGenericMethod ? $"<{string.Join(", ", method.GetGenericArguments().Select(NameOf))}>" : "";

    /// <summary>Formats the parameters with their names and default values, on which callers may depend.</summary>
    private static string Parameters(MethodBase method) =>
        string.Join(
            ", ",
            method
                .GetParameters()
                .Select(p =>
                {
                    string modifier =
                        p.IsOut ? "out "
                        : p.IsIn ? "in "
                        : p.ParameterType.IsByRef ? "ref "
                        : "";
                    string defaultValue = p.HasDefaultValue ? " = " + (p.DefaultValue ?? "default") : "";
                    return $"{modifier}{NameOf(p.ParameterType)} {p.Name}{defaultValue}";
                })
        );

    private static string NameOf(Type type)
    {
        if (s_keywords.TryGetValue(type, out string? keyword))
            return keyword;
        if (type.IsByRef)
            return NameOf(type.GetElementType()!);
        if (type.IsArray)
            return NameOf(type.GetElementType()!) + "[]";
        if (type.IsGenericParameter)
            return type.Name;
        if (Nullable.GetUnderlyingType(type) is { } value)
            return NameOf(value) + "?";
        string name = (type.IsNested ? NameOf(type.DeclaringType!) : type.Namespace) + "." + type.Name.Split('`')[0];
        return type.IsGenericType ? $"{name}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>" : name;
    }
}
