using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>
/// Does in advance what the runtime would do when reconnecting or reporting a loss. An assembly that once fails to load for lack of a
/// descriptor, and a type that once fails to initialize for lack of memory, stay unusable until the process exits.
/// </summary>
internal static class Preloading
{
    /// <summary>The assemblies whose references are needed too, by the beginnings of their names.</summary>
    private static readonly string[] s_followed = ["Quorate", "System.Net.Sockets", "System.Net.NameResolution", "System.Text.Json"];

    /// <summary>The assemblies of features that neither reconnecting nor reporting a loss needs.</summary>
    private static readonly string[] s_optional =
    [
        "Cronos",
        "Microsoft.AspNetCore.",
        "Snappier",
        "System.ComponentModel.Annotations",
        "System.IO.Compression",
        "System.Linq.AsyncEnumerable",
        "System.Linq.Expressions",
        "System.Net.Http",
        "System.Security.Claims",
        "System.Text.Encoding.CodePages",
    ];

    private static readonly HashSet<string> s_loaded = [];
    private static int s_hasPreparedClient;

    /// <summary>Loads the client's assemblies, and initializes its types in the background.</summary>
    public static void PrepareClient()
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || Interlocked.Exchange(ref s_hasPreparedClient, 1) != 0)
            return;
        LoadReferences(typeof(Preloading).Assembly);
        BackgroundStep.Start(InitializeTypes);
    }

    /// <summary>Loads what a handshake needs only when it fails, or with another certificate.</summary>
    public static void PrepareTls()
    {
        LoadReferences(typeof(System.Net.Security.SslStream).Assembly, isComplete: true);
        LoadReferences(typeof(System.Security.Cryptography.X509Certificates.X509Chain).Assembly, isComplete: true);
    }

    /// <summary>Loads the assemblies that an assembly refers to. With Native AOT, there are none.</summary>
    /// <param name="isComplete">Whether the optional ones are needed too.</param>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "What the trimmer has removed is never needed.")]
    public static void LoadReferences(Assembly root, bool isComplete = false)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
            return;
        lock (s_loaded)
        {
            foreach (var reference in root.GetReferencedAssemblies().Where(name => isComplete || !IsAmong(s_optional, name)))
                if (s_loaded.Add(reference.Name!) && TryLoad(reference) is { } loaded && IsAmong(s_followed, reference))
                    LoadReferences(loaded);
        }
    }

    private static bool IsAmong(string[] prefixes, AssemblyName name) =>
        Array.Exists(prefixes, prefix => name.Name!.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns null for an assembly that the application was deployed without.</summary>
    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (IOException)
        {
            return null;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2059", Justification = "What the trimmer has removed is never needed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "What the trimmer has removed is never needed.")]
    private static void Initialize(Type type)
    {
        if (type.ContainsGenericParameters || type.TypeInitializer is null)
            return;
        Headroom.Require();
        RuntimeHelpers.RunClassConstructor(type.TypeHandle);
    }

    /// <summary>
    /// The first lookup of one of the runtime's messages initializes <see cref="Type"/>, which JSON and reflection need. It would otherwise
    /// happen on a full heap, when a cancellation that could not allocate creates its exception.
    /// </summary>
    private static void InitializeExceptionMessages()
    {
        Headroom.Require();
        GC.KeepAlive(new AggregateException().Message);
    }

    /// <summary>Most initializers are those that the compiler generates for lambdas.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "What the trimmer has removed is never needed.")]
    private static void InitializeTypes()
    {
        try
        {
            InitializeExceptionMessages();
            foreach (var assembly in new[] { typeof(Preloading).Assembly, typeof(Wire.TypedFrames).Assembly, typeof(Instant).Assembly })
                Array.ForEach(assembly.GetTypes(), Initialize);
        }
        catch (Exception unusable) when (unusable is ReflectionTypeLoadException or TypeInitializationException)
        {
            return; // the application gets this exception if it ever uses the type
        }
    }
}
