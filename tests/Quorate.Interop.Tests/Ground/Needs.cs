namespace Quorate.Interop.Tests.Ground;

/// <summary>What a test cannot do without. Where it is missing the test is skipped by name; with CI=true it runs and fails instead.</summary>
[Flags]
public enum Needs
{
    Nothing = 0,
    Quorate = 1,
    ZooKeeper = 2,
    Kazoo = 4,
    KazooSasl = (1 << 24) | Kazoo,
    CommandLineC = 8,
    CommandLineJava = 16,
    Root = 32,

    /// <summary>Three members of whichever server this run is about.</summary>
    Ensemble = 64,

    /// <summary>strace, allowed to trace what it did not start.</summary>
    Strace = 128,

    /// <summary>A hard limit of open files that leaves room for 10,000 connections in this process and in the server.</summary>
    ManyFiles = 256,

    /// <summary>A wall clock for one process.</summary>
    FakeTime = 512,

    /// <summary>A build of the release before there were groups.</summary>
    Before = 1024,

    /// <summary>A build of a2f511f.</summary>
    Release = 2048,
    Promtool = 4096,
    Helm = 8192,
    Compose = 16384,
    Systemd = 32768,

    /// <summary>Network and mount namespaces, and the tools that the tests use in them.</summary>
    Namespaces = 65536 | Root,
    SparkAndFlink = 1 << 20,
}

internal static class Missing
{
    public const string CliMt = "/usr/lib/zookeeper/bin/cli_mt";
    public const string ZkCli = "/usr/share/zookeeper/bin/zkCli.sh";
    public static readonly string? FakeTime = Directory.Exists("/usr/lib")
        ? Directory
            .EnumerateDirectories("/usr/lib", "*-linux-gnu*")
            .Select(d => d + "/faketime/libfaketimeMT.so.1")
            .FirstOrDefault(File.Exists)
        : null;
    public const string Promtool = "/usr/bin/promtool";
    public const string Python = "/usr/bin/python3";

    private static readonly (Needs Need, string Name)[] s_programs =
    [
        (Needs.Helm, "helm"),
        (Needs.Compose, "docker-compose"),
        (Needs.Systemd, "systemd-analyze"),
        (Needs.Namespaces, "ip"),
        (Needs.Namespaces, "curl"),
    ];

    /// <summary>Why the test cannot run here, or null.</summary>
    public static string? Of(Needs needs)
    {
        if (needs.HasFlag(Needs.Quorate) && Mode.ZooKeeperOnly)
            return "QUORATE_INTEROP_ONLY=zookeeper leaves Quorate out";
        if (needs.HasFlag(Needs.ZooKeeper) && Mode.QuorateOnly)
            return "QUORATE_INTEROP_ONLY=quorate leaves ZooKeeper out";
        return Mode.Ci && (needs & (Needs.Before | Needs.Release)) == 0 ? null : Thing(needs);
    }

    /// <summary>The missing thing itself: in CI the test runs into this as an error.</summary>
    public static string? Thing(Needs needs)
    {
        var zookeeper = needs.HasFlag(Needs.ZooKeeper) || (needs.HasFlag(Needs.Ensemble) && Mode.ZooKeeperOnly);
        if (zookeeper && !File.Exists("/usr/bin/java"))
            return "needs java (Debian package default-jre-headless)";
        if (zookeeper && !File.Exists("/usr/share/java/zookeeper.jar"))
            return "needs ZooKeeper 3.8.0 (Debian package zookeeper)";
        if (needs.HasFlag(Needs.Kazoo) && !Directory.Exists("/usr/lib/python3/dist-packages/kazoo"))
            return "needs kazoo (Debian package python3-kazoo)";
        if (needs.HasFlag(Needs.KazooSasl) && !Directory.Exists("/usr/lib/python3/dist-packages/puresasl"))
            return "needs pure-sasl (Debian package python3-pure-sasl)";
        if (needs.HasFlag(Needs.CommandLineC) && !File.Exists(CliMt))
            return "needs cli_mt (Debian package zookeeper-bin)";
        if (needs.HasFlag(Needs.CommandLineJava) && (!File.Exists(ZkCli) || !File.Exists("/usr/bin/java")))
            return "needs zkCli.sh (Debian packages zookeeper, default-jre-headless)";
        if (needs.HasFlag(Needs.Promtool) && !File.Exists(Promtool))
            return "needs promtool (Debian package prometheus)";
        if (needs.HasFlag(Needs.FakeTime) && FakeTime is null)
            return "needs libfaketime (Debian package faketime)";
        if (needs.HasFlag(Needs.Strace) && !File.Exists("/usr/bin/strace"))
            return "needs strace (Debian package strace)";
        if (needs.HasFlag(Needs.Strace) && Environment.UserName != "root")
            return "needs root, to trace another process";
        if (needs.HasFlag(Needs.ManyFiles) && HardFileLimit() < 15000)
            return "needs a hard limit of 15,000 open files (ulimit -Hn)";
        if (needs.HasFlag(Needs.Before) && !File.Exists(Mode.Before))
            return "needs a build of the release before groups (./test makes it from git's history)";
        if (needs.HasFlag(Needs.Release) && !Directory.Exists(Mode.Release))
            return "needs a build of a2f511f (./test --all makes it from git's history)";
        if (needs.HasFlag(Needs.SparkAndFlink) && !(Directory.Exists(Java.SparkHome) && Directory.Exists(Java.FlinkHome)))
            return "needs Spark and Flink (tests/find-spark-and-flink)";
        if (needs.HasFlag(Needs.Root) && Environment.UserName != "root")
            return "needs root";
        string[] path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        return s_programs
            .Where(p => needs.HasFlag(p.Need) && !path.Any(folder => File.Exists(Path.Combine(folder, p.Name))))
            .Select(static p => $"needs {p.Name} on the PATH")
            .FirstOrDefault();
    }

    private static long HardFileLimit()
    {
        var words = File.ReadLines("/proc/self/limits")
            .First(l => l.StartsWith("Max open files", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return long.TryParse(words[4], out var n) ? n : long.MaxValue;
    }

    public static void Demand(Needs needs)
    {
        if (Thing(needs) is { } why)
            throw new InvalidOperationException(why);
    }
}

/// <summary>A fact that is skipped by name where something is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InteropFactAttribute : FactAttribute
{
    public InteropFactAttribute(Needs needs)
    {
        Needs = needs;
        Skip = Missing.Of(needs);
    }

    public Needs Needs { get; }
}

/// <summary>A theory that is skipped by name where something is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InteropTheoryAttribute : TheoryAttribute
{
    public InteropTheoryAttribute(Needs needs)
    {
        Needs = needs;
        Skip = Missing.Of(needs);
    }

    public Needs Needs { get; }
}
